// engines: sqlite

// The writer's connection met a fault of the disk, so the next write opens another.

#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <csignal>
#include <sys/resource.h>

using streamld::store::errc;
using streamld::store::open_options;
using streamld::tests::fails_with;
using streamld::tests::plain_sqlite;
using streamld::tests::store_fixture;
using streamld::tests::temp_dir;

namespace {

/// While it lives, no file of this process may grow beyond `bytes`.
class largest_file {
public:
    explicit largest_file(rlim_t bytes) {
        std::signal(SIGXFSZ, SIG_IGN); // The write fails instead.
        ::getrlimit(RLIMIT_FSIZE, &before_);
        rlimit now = before_;
        now.rlim_cur = bytes;
        ::setrlimit(RLIMIT_FSIZE, &now);
    }

    largest_file(const largest_file&) = delete;
    largest_file& operator=(const largest_file&) = delete;

    ~largest_file() { ::setrlimit(RLIMIT_FSIZE, &before_); }

private:
    rlimit before_{};
};

} // namespace

BOOST_AUTO_TEST_SUITE(contract_sqlite_reconnect)

BOOST_AUTO_TEST_CASE(others_commits_are_heard_at_once_after_it) {
    const temp_dir directory;
    const std::string path = directory.file("store.db");
    open_options options;
    options.poll_interval = std::chrono::minutes(10);
    store_fixture store("sqlite:" + path, options);
    plain_sqlite client(path);
    store.publish("a", "1");
    for (int round = 0; round < 5; ++round) {
        {
            const largest_file limit(4096);
            BOOST_TEST(fails_with(errc::unavailable, [&] { store.publish("a", "2"); }));
        }
        const auto head = store.publish("a", "3");

        client.run("INSERT INTO streamld_publish (stream, payload) VALUES ('a', '4')");

        BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
            return store.observer.grown_head("a") == head + 1;
        }));
    }
}

BOOST_AUTO_TEST_SUITE_END()
