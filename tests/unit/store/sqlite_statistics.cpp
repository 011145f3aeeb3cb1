// Planner statistics with the system's SQLite. The integration test of the same name checks the
// plans of all statements.

#include "store/sqlite/admin/outside.hpp"
#include "store/sqlite/file/statistics.hpp"
#include "store/sqlite/schema/prepare_database.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

namespace {

using streamld::store::sqlite::connection;

bool scans_events(connection& db) {
    namespace sqlite = streamld::store::sqlite;
    db.execute("SELECT count(*) FROM sqlite_schema"); // EXPLAIN does not notice a new schema.
    sqlite::statement plan(
        db, "EXPLAIN QUERY PLAN SELECT * FROM streamld_event WHERE id > ?1 AND id <= ?2 ORDER BY id"
    );
    return plan.step() && plan.bytes(3).starts_with("SCAN");
}

struct analyzed_store {
    analyzed_store() {
        static_cast<void>(streamld::store::sqlite::prepare_database(path, {}));
        application.execute("INSERT INTO streamld_publish (stream, key, payload, is_snapshot) "
                            "VALUES ('s', 'k', '1', 1); ANALYZE");
        BOOST_REQUIRE(scans_events(application));
    }

    streamld::tests::temp_dir directory;
    std::string path = directory.file("store.db");
    connection application{path, {}, true};
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_sqlite_statistics, analyzed_store)

BOOST_AUTO_TEST_CASE(removal_corrects_the_plans_of_all_connections) {
    connection db(path, {}, false);

    BOOST_TEST(remove_statistics(db));

    BOOST_TEST(!scans_events(db));
    BOOST_TEST(!scans_events(application));
}

BOOST_AUTO_TEST_CASE(removal_gives_up_while_the_file_is_locked) {
    connection db(path, {}, false);

    application.execute("BEGIN IMMEDIATE");
    BOOST_TEST(!remove_statistics(db));
    application.execute("COMMIT");

    BOOST_TEST(remove_statistics(db));
}

BOOST_AUTO_TEST_CASE(file_without_statistics_needs_no_lock) {
    connection db(path, {}, false);
    BOOST_TEST(remove_statistics(db));

    application.execute("BEGIN IMMEDIATE");

    BOOST_TEST(remove_statistics(db));
}

BOOST_AUTO_TEST_CASE(export_and_verify_ignore_statistics_without_changing_the_file) {
    const auto version = application.integer_of("PRAGMA data_version");

    const auto db = streamld::store::sqlite::open_store_to_read(path);

    BOOST_TEST(!scans_events(*db));
    BOOST_TEST(application.integer_of("PRAGMA data_version") == version);
}

BOOST_AUTO_TEST_SUITE_END()
