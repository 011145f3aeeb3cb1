// Disk space that is held beside a database.

#include "store/backend/observer.hpp"
#include "store/sqlite/file/space_reserve.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <filesystem>
#include <fstream>

using streamld::store::store_observer;
using streamld::store::sqlite::space_reserve;
using streamld::tests::temp_dir;

BOOST_AUTO_TEST_SUITE(store_sqlite_space_reserve)

BOOST_AUTO_TEST_CASE(a_path_without_a_folder_is_beside_the_working_directory) {
    store_observer observer;
    streamld::store::incident_list nobody(observer);
    const temp_dir directory;
    std::ofstream(directory.file("streamld.db")) << "it exists";
    const auto before = std::filesystem::current_path();
    std::filesystem::current_path(directory.path());

    space_reserve whole(directory.file("streamld.db"), nobody);
    space_reserve bare("streamld.db", nobody);
    std::filesystem::current_path(before);

    BOOST_TEST(bare.spend() == whole.spend()); // Where the file system can hold space at all.
}

BOOST_AUTO_TEST_SUITE_END()
