// engines: sqlite

// What a SQLite file holds of ours when it is opened: copies that lack parts, and databases that
// belong to somebody else.

#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::errc;
using streamld::store::open_options;
using streamld::tests::plain_sqlite;
using streamld::tests::store_fixture;
using streamld::tests::temp_dir;

namespace {

constexpr const char* insert = "INSERT INTO streamld_publish (stream, payload) VALUES ('a', '1')";
constexpr const char* version = "SELECT value FROM streamld_meta WHERE key = 'schema_version'";

struct schema_file {
    temp_dir directory;
    std::string path = directory.file("store.db");

    /// Why the file is refused; empty if it opens.
    [[nodiscard]] std::string refusal() const {
        try {
            store_fixture opened("sqlite:" + path);
            return {};
        } catch (const streamld::store::error& fault) {
            BOOST_CHECK(fault.which() == errc::foreign);
            return fault.detail();
        }
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_schema, schema_file)

// ---------------------------------------------------------------- copies

BOOST_AUTO_TEST_CASE(locked_store_with_a_missing_view_opens_with_a_warning) {
    BOOST_TEST(refusal().empty());
    plain_sqlite client(path);
    client.run("DROP VIEW streamld_latest; BEGIN IMMEDIATE");
    open_options options;
    options.busy_timeout = std::chrono::milliseconds(50);

    store_fixture store("sqlite:" + path, options);

    BOOST_TEST(store.observer.troubles().size() == 1U);
    client.run("COMMIT");
    BOOST_TEST(store.publish("a", "1") == 1);
}

BOOST_AUTO_TEST_CASE(missing_view_trigger_and_index_come_back) {
    store_fixture("sqlite:" + path).publish("a", "1");
    plain_sqlite client(path);
    client.run("DROP VIEW streamld_publish; DROP TRIGGER streamld_publish_once_insert; "
               "DROP INDEX streamld_event_key");

    BOOST_TEST(refusal() == "");

    client.run(insert);
    client.run("INSERT INTO streamld_publish_once (stream, idempotency_key, payload) "
               "VALUES ('a', 'k', '3')");
    BOOST_TEST(client.value("SELECT count(*) FROM streamld_event") == "3");
    BOOST_TEST(
        client.value("SELECT count(*) FROM sqlite_schema WHERE name = 'streamld_event_key'") == "1"
    );
}

BOOST_AUTO_TEST_CASE(copy_of_the_tables_without_the_version_is_a_store) {
    BOOST_TEST(refusal().empty());
    plain_sqlite client(path);
    client.run(insert);
    client.run("DELETE FROM streamld_meta");

    BOOST_TEST(store_fixture("sqlite:" + path).publish("a", "2") == 2);

    BOOST_TEST(client.value(version) == "2");
}

BOOST_AUTO_TEST_CASE(empty_tables_as_another_tool_writes_them_are_made_anew) {
    plain_sqlite client(path);
    client.run("CREATE TABLE orders (id INTEGER PRIMARY KEY)");
    client.run("CREATE TABLE streamld_meta (key varchar, value)");
    client.run("CREATE TABLE streamld_consumer (stream integer, name varchar, saved integer)");

    store_fixture store("sqlite:" + path);

    store.publish("a", "1");
    BOOST_TEST(store.save_offset("a", "c", 1).offset == 1);
}

BOOST_AUTO_TEST_CASE(table_with_rows_that_lacks_a_key_is_named) {
    store_fixture("sqlite:" + path).publish("a", "1");
    plain_sqlite client(path);
    client.run("CREATE TABLE copied AS SELECT * FROM streamld_stream; DROP TABLE streamld_stream; "
               "CREATE TABLE streamld_stream AS SELECT * FROM copied");

    BOOST_TEST(
        refusal().find("streamld_stream lacks the INTEGER PRIMARY KEY") != std::string::npos
    );
}

BOOST_AUTO_TEST_CASE(column_that_the_user_added_stays) {
    store_fixture("sqlite:" + path).publish("a", "1");
    plain_sqlite client(path);
    client.run("ALTER TABLE streamld_consumer ADD COLUMN note TEXT");

    BOOST_TEST(refusal() == "");

    BOOST_TEST(client.value("SELECT count(note) FROM streamld_consumer") == "0");
}

BOOST_AUTO_TEST_CASE(copy_that_lost_a_table_is_refused_by_its_name) {
    store_fixture("sqlite:" + path).publish("a", "1");
    plain_sqlite client(path);
    client.run("DROP TABLE streamld_consumer");

    BOOST_TEST(refusal().find("streamld_consumer") != std::string::npos);

    BOOST_TEST(
        client.value("SELECT count(*) FROM sqlite_schema WHERE name = 'streamld_consumer'") == "0"
    );
}

BOOST_AUTO_TEST_CASE(table_of_somebody_else_in_the_way_is_named) {
    plain_sqlite(path).run("CREATE TABLE streamld_publish (x)");

    BOOST_TEST(refusal().find("streamld_publish") != std::string::npos);
}

// ---------------------------------------------------------------- other applications' databases

BOOST_AUTO_TEST_CASE(database_with_a_mark_of_its_own_is_shared_and_keeps_it) {
    plain_sqlite client(path);
    client.run("PRAGMA application_id = 77; PRAGMA user_version = 9; CREATE TABLE theirs (x)");

    BOOST_TEST(store_fixture("sqlite:" + path).publish("a", "1") == 1);

    BOOST_TEST(client.value("PRAGMA application_id") == "77");
    BOOST_TEST(client.value("PRAGMA user_version") == "9");
    BOOST_TEST(client.value("SELECT count(*) FROM theirs") == "0");
}

BOOST_AUTO_TEST_SUITE_END()
