#include "store/sqlite/file/log_pages.hpp"
#include "support/plain_sqlite.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::sqlite::connection;
using streamld::store::sqlite::pages_in_log;
using streamld::store::sqlite::patience;
using streamld::tests::plain_sqlite;
using streamld::tests::temp_dir;

namespace {

struct logged_database {
    logged_database() {
        client.run("PRAGMA journal_mode = WAL; PRAGMA wal_autocheckpoint = 0; CREATE TABLE t (x)");
        db.execute("SELECT count(*) FROM t");
    }

    temp_dir directory;
    std::string path = directory.file("any.db");
    plain_sqlite client{path};
    connection db{path, patience{}, false};
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_sqlite_log_pages, logged_database)

BOOST_AUTO_TEST_CASE(others_commits_and_checkpoints_are_seen_without_a_read) {
    BOOST_TEST(pages_in_log(db).used > 0U);
    BOOST_TEST(!pages_in_log(db).are_copied());

    client.run("PRAGMA wal_checkpoint(PASSIVE)");
    BOOST_TEST(pages_in_log(db).are_copied());

    client.run("INSERT INTO t VALUES (1)");
    BOOST_TEST(!pages_in_log(db).are_copied());
}

BOOST_AUTO_TEST_CASE(log_that_began_anew_is_copied) {
    client.run("PRAGMA wal_checkpoint(TRUNCATE)");

    BOOST_TEST(pages_in_log(db).used == 0U);
    BOOST_TEST(pages_in_log(db).are_copied());
}

BOOST_AUTO_TEST_SUITE_END()
