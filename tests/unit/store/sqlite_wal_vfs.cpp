#include "store/sqlite/file/wal_vfs.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <csignal>
#include <filesystem>
#include <sys/resource.h>

using streamld::store::sqlite::connection;
using streamld::store::sqlite::patience;
using streamld::store::sqlite::storage_fault;

namespace {

struct joined_database {
    joined_database() {
        db.execute("PRAGMA journal_mode = WAL; PRAGMA synchronous = FULL; PRAGMA "
                   "wal_autocheckpoint = 0; CREATE TABLE t (x)");
    }

    void begin_with_rows() {
        db.execute("BEGIN; WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i "
                   "< 500) INSERT INTO t SELECT randomblob(1000) FROM n");
    }

    void commit() { commit_buffered(db); }

    /// As after a crash: a copy has no index of the log, so every checksum is looked at.
    std::int64_t recovered_bytes() {
        const std::string copy = directory.file("copy.db");
        for (const char* suffix : {"", "-wal"})
            std::filesystem::copy_file(path + suffix, copy + suffix);
        connection recovered(copy, patience{}, false);
        BOOST_TEST(recovered.text_of("PRAGMA integrity_check") == "ok");
        return recovered.integer_of("SELECT sum(length(x)) FROM t");
    }

    streamld::tests::temp_dir directory;
    std::string path = directory.file("any.db");
    connection db{path, patience{}, true};
};

struct small_disk {
    small_disk() {
        getrlimit(RLIMIT_FSIZE, &before);
        const rlimit small{100'000, before.rlim_max};
        setrlimit(RLIMIT_FSIZE, &small);
    }

    ~small_disk() {
        setrlimit(RLIMIT_FSIZE, &before);
        std::signal(SIGXFSZ, handler);
    }

    rlimit before{};
    void (*handler)(int) = std::signal(SIGXFSZ, SIG_IGN);
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_sqlite_wal_vfs, joined_database)

BOOST_AUTO_TEST_CASE(commits_are_whole_in_the_log_also_where_it_starts_over) {
    begin_with_rows();
    commit();
    db.execute("PRAGMA wal_checkpoint(RESTART); PRAGMA journal_size_limit = 0");

    begin_with_rows();
    commit();

    BOOST_TEST(recovered_bytes() == 1'000'000);
}

BOOST_AUTO_TEST_CASE(pages_that_left_the_cache_early_are_written_again) {
    db.execute("PRAGMA cache_size = 10");
    begin_with_rows();
    db.execute("UPDATE t SET x = randomblob(900)");

    commit();

    BOOST_TEST(recovered_bytes() == 450'000);
}

BOOST_AUTO_TEST_CASE(failed_write_fails_the_commit_and_leaves_nothing_for_the_next) {
    begin_with_rows();
    const auto commit_without_room = [this] {
        const small_disk limit;
        commit();
    };
    BOOST_CHECK_THROW(commit_without_room(), storage_fault);
    db.roll_back();

    connection(path, patience{}, false).execute("INSERT INTO t VALUES ('other')");
    db.execute("BEGIN; INSERT INTO t VALUES ('we')");
    commit();

    BOOST_TEST(recovered_bytes() == 7);
}

BOOST_AUTO_TEST_SUITE_END()
