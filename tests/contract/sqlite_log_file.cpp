// engines: sqlite

// The -wal: what others do to it, and whether what it holds is on the disk.

#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#ifdef __linux__
#include <fcntl.h>
#include <unistd.h>
#endif

#include <array>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <optional>

using streamld::store::errc;
using streamld::tests::fails_with;
using streamld::tests::plain_sqlite;
using streamld::tests::store_fixture;
using streamld::tests::temp_dir;

namespace {

struct logged_store {
    /// What the next start would find after a loss of the process.
    [[nodiscard]] std::size_t events_after_a_crash() const {
        const std::string left = directory.file("left.db");
        std::filesystem::copy_file(path, left);
        if (std::filesystem::exists(path + "-wal"))
            std::filesystem::copy_file(path + "-wal", left + "-wal");
        return store_fixture("sqlite:" + left).read_all("a").events.size();
    }

    [[nodiscard]] bool is_reported() const {
        return store.observer.wait(std::chrono::seconds(20), [&] {
            const auto troubles = store.observer.troubles();
            return !troubles.empty() && troubles.front() == errc::foreign;
        });
    }

    temp_dir directory;
    std::string path = directory.file("store.db");
    store_fixture store{"sqlite:" + path};
};

#ifdef __linux__
/// Bytes of the file that a loss of power would take; absent where the kernel does not tell.
std::optional<std::uint64_t> unsaved_pages(const std::string& file) {
    constexpr long cachestat = 451; // Linux 6.5; glibc has no name for it yet.
    std::array<std::uint64_t, 2> whole{0, 0};
    std::array<std::uint64_t, 5> pages{}; // Cached, dirty, being written, evicted, lately evicted.
    const int descriptor = ::open(file.c_str(), O_RDONLY | O_CLOEXEC);
    const long result = ::syscall(cachestat, descriptor, whole.data(), pages.data(), 0);
    ::close(descriptor);
    if (result != 0) return std::nullopt;
    return pages[1] + pages[2];
}

struct others_commits : logged_store {
    others_commits() { client.run("PRAGMA synchronous = NORMAL; PRAGMA wal_autocheckpoint = 0"); }

    void publish_plainly() {
        client.run("INSERT INTO streamld_publish (stream, payload) VALUES ('a', '1')");
    }

    plain_sqlite client{path};
};
#endif

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_log_file, logged_store)

BOOST_AUTO_TEST_CASE(removed_log_loses_nothing_and_ends_publishing) {
    store.publish_many("a", 10);

    std::filesystem::remove(path + "-wal");

    BOOST_TEST(is_reported());
    BOOST_TEST(fails_with(errc::foreign, [&] { store.publish("a", "11"); }));
    BOOST_TEST(events_after_a_crash() == 10U);
}

BOOST_AUTO_TEST_CASE(publish_into_a_removed_log_is_refused_or_kept) {
    store.publish_many("a", 10);
    std::size_t acknowledged = 10;

    std::filesystem::remove(path + "-wal");
    try {
        for (; acknowledged < 1000; ++acknowledged)
            store.publish("a", "1");
    } catch (const streamld::store::error& fault) {
        BOOST_CHECK(fault.which() == errc::foreign);
    }

    BOOST_TEST(acknowledged < 1000U);
    BOOST_TEST(events_after_a_crash() == acknowledged);
}

BOOST_AUTO_TEST_CASE(replaced_log_and_removed_index_are_noticed_too) {
    store.publish_many("a", 10);
    std::filesystem::rename(path + "-wal", directory.file("moved"));
    std::ofstream(path + "-wal") << "";

    BOOST_TEST(is_reported());
    BOOST_TEST(events_after_a_crash() == 10U);

    store_fixture second("sqlite:" + directory.file("second.db"));
    second.publish("a", "1");
    std::filesystem::remove(directory.file("second.db-shm"));
    BOOST_TEST(fails_with(errc::foreign, [&] { second.publish("a", "2"); }));
}

// Somebody's long read keeps the log from beginning anew. The gateway waits before it tries again,
// and what is written meanwhile must not make it forget that.
BOOST_AUTO_TEST_CASE(log_is_cut_after_a_read_that_was_in_the_way) {
    streamld::store::open_options options;
    options.wal_bytes_max = std::size_t{8} << 20;
    const std::string own = directory.file("own.db");
    store_fixture grown("sqlite:" + own, options);
    const std::string payload = "\"" + std::string(1'000'000, 'x') + "\"";
    plain_sqlite client(own);
    plain_sqlite first_reader(own);
    plain_sqlite reader(own);
    first_reader.run("BEGIN; SELECT count(*) FROM streamld_stream");
    for (int i = 0; i < 7; ++i)
        grown.publish("a", payload);
    reader.run("BEGIN; SELECT count(*) FROM streamld_stream");
    first_reader.run("COMMIT");
    // It begins with a commit of its own, and has the lock until it gives up.
    const bool is_tried = grown.observer.wait(std::chrono::seconds(30), [&] {
        return client.value("SELECT count(*) FROM streamld_meta WHERE key = 'write_probe'") == "1";
    });
    BOOST_TEST(is_tried);
    client.run("PRAGMA busy_timeout = 20000; BEGIN IMMEDIATE; ROLLBACK");
    reader.run("COMMIT");

    for (int i = 0; i < 5; ++i)
        grown.publish("a", payload);

    BOOST_TEST(grown.observer.wait(std::chrono::seconds(30), [&] {
        return grown.engine().figures().log_bytes <= options.wal_bytes_max / 2;
    }));
}

#ifdef __linux__
BOOST_FIXTURE_TEST_CASE(others_commits_are_on_the_disk_before_they_are_told, others_commits) {
    if (!unsaved_pages(path)) return;
    for (int round = 1; round <= 20; ++round) {
        publish_plainly();
        const bool is_heard = store.observer.wait(std::chrono::seconds(20), [&] {
            return store.observer.grown_head("a") == round;
        });
        BOOST_TEST_REQUIRE(is_heard);
        BOOST_TEST(*unsaved_pages(path + "-wal") == 0U);
    }
}

BOOST_FIXTURE_TEST_CASE(others_commits_are_on_the_disk_before_they_are_read, others_commits) {
    if (!unsaved_pages(path)) return;
    for (std::size_t round = 1; round <= 20; ++round) {
        publish_plainly();
        BOOST_TEST_REQUIRE(store.read_all("a").events.size() == round);
        BOOST_TEST(*unsaved_pages(path + "-wal") == 0U);
    }
}
#endif

BOOST_AUTO_TEST_SUITE_END()
