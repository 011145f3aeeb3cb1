#include "server/file_watch.hpp"

#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <chrono>
#include <fstream>
#include <string>
#include <vector>

BOOST_AUTO_TEST_SUITE(server_file_watch)

using streamld::app::file_watch;

BOOST_AUTO_TEST_CASE(a_change_is_reported_once_after_all_files_have_settled) {
    const streamld::tests::temp_dir folder;
    const std::vector<std::string> paths{folder.file("certificate"), folder.file("key")};
    file_watch watch;
    const auto poll_at = [&](int second) {
        return watch.poll(paths, file_watch::clock::time_point(std::chrono::seconds(second)));
    };
    watch.reset(paths);
    BOOST_TEST(!poll_at(5));

    std::ofstream(paths[0]) << "new";
    BOOST_TEST(!poll_at(10));
    std::ofstream(paths[1]) << "new";
    BOOST_TEST(!poll_at(11));

    BOOST_TEST(!poll_at(12));
    BOOST_TEST(poll_at(13));
    BOOST_TEST(!poll_at(20));
}

BOOST_AUTO_TEST_SUITE_END()
