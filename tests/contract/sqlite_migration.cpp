// engines: sqlite

// The migration of a SQLite store from format 1.

#include "contract/life_verbs.hpp"
#include "contract/sqlite_format_1.hpp"
#include "store/common/attributed.hpp"
#include "store/open/maintenance.hpp"
#include "support/temp_dir.hpp"

#include <future>

namespace {

using streamld::store::errc;
using streamld::store::migrate;
using streamld::store::verify;
using streamld::tests::create_format_1;
using streamld::tests::fails_with;
using streamld::tests::plain_sqlite;
using streamld::tests::store_fixture;
using streamld::tests::life::journal_story;

constexpr const char* three_events = "INSERT INTO streamld_publish (stream, key, payload) VALUES "
                                     "('a', 'k', '1'), ('b', 'k', '1'), ('a', 'k', '2');";

std::string schema_of(const std::string& path) {
    return plain_sqlite(path).value("SELECT group_concat(name || coalesce(sql, '')) FROM (SELECT * "
                                    "FROM sqlite_schema ORDER BY name)");
}

struct old_store {
    old_store() {
        create_format_1(path);
        run(three_events);
    }

    void run(const std::string& sql) const { plain_sqlite(path).run(sql); }

    [[nodiscard]] std::string value(const std::string& sql) const {
        return plain_sqlite(path).value(sql);
    }

    streamld::tests::temp_dir directory;
    std::string path = directory.file("store.db");
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_migration, old_store)

BOOST_AUTO_TEST_CASE(every_state_of_format_1_gets_the_schema_of_a_new_store) {
    const store_fixture fresh(directory.file("new.db"));
    for (int additions = 0; additions <= streamld::tests::sqlite_additions; ++additions) {
        BOOST_TEST_INFO_SCOPE("additions: " << additions);
        path = directory.file(std::to_string(additions));
        create_format_1(path, additions);
        run(three_events);
        BOOST_TEST(verify(path).is_whole());
        std::ostringstream exported;
        BOOST_TEST(streamld::store::export_store(path, exported).events == 3U);

        store_fixture store(path);

        BOOST_TEST(schema_of(path) == schema_of(directory.file("new.db")));
        BOOST_TEST(store.publish("a", "3") == 3);
        BOOST_TEST(journal_story(store) == (additions < 6 ? "a1 a2 b1 a3 " : "a1 b1 a2 a3 "));
        BOOST_TEST(verify(path).is_whole());
    }
}

BOOST_AUTO_TEST_CASE(encoded_values_become_columns) {
    run("UPDATE streamld_event SET created_at = 7, is_checked = iif(payload = '1', 1 + 999, "
        "char(1024 + 42));"
        "UPDATE streamld_stream SET created_at = 5; INSERT INTO streamld_close VALUES ('a')");

    store_fixture store(path);

    const auto page = store.read_all("a");
    BOOST_TEST(page.bounds.is_closed);
    BOOST_TEST(!store.info("b")->bounds.is_closed);
    BOOST_TEST(value("SELECT max(created_at) FROM streamld_stream") == "5");
    BOOST_TEST(page.events.at(0).created_at_ms == 7999);
    BOOST_TEST(page.events.at(0).is_checked);
    BOOST_TEST(page.events.at(1).created_at_ms == 7042);
    BOOST_TEST(!page.events.at(1).is_checked);
}

BOOST_AUTO_TEST_CASE(wrappers_are_split_and_read_back_unchanged) {
    const std::vector<streamld::store::wrapped_content> wrappers{
        streamld::store::wrap({"application/json", R"({"a":1,"data":2})", "\"id\":\"\u00e9\""}),
        streamld::store::wrap({"text/plain", "}\n", R"("id":"2")"}),
        {streamld::store::attributed_type, "{\"streamldtype\":\"a/b\",}\nno attributes"},
    };
    for (const auto& [type, payload] : wrappers)
        run("INSERT INTO streamld_publish (stream, content_type, payload) VALUES ('w', '" +
            std::string(type) + "', '" + payload + "')");

    store_fixture store(path);

    BOOST_TEST(value("SELECT count(attributes) FROM streamld_event") == "2");
    const auto events = store.read_all("w").events;
    const auto sizes = store.payload_sizes({"w", 0, 3});
    for (std::size_t at = 0; at < wrappers.size(); ++at) {
        BOOST_TEST(events.at(at).payload == wrappers[at].payload);
        BOOST_TEST(events.at(at).content_type == wrappers[at].content_type);
        BOOST_TEST(sizes.at(at) == wrappers[at].payload.size());
    }
}

BOOST_AUTO_TEST_CASE(objects_of_the_user_survive_and_their_triggers_do_not_fire) {
    run(R"(
        CREATE TABLE streamld_audit (name TEXT REFERENCES streamld_stream (name) ON DELETE CASCADE);
        INSERT INTO streamld_audit VALUES ('a');
        CREATE VIEW heads AS SELECT name, head FROM streamld_stream WHERE last_event_at > 0;
        CREATE VIEW broken AS SELECT * FROM dropped_long_ago;
        CREATE INDEX "my ""index" ON streamld_event (is_checked);
        CREATE TRIGGER made AFTER INSERT ON Streamld_Stream WHEN NEW.changed >= 0
        BEGIN INSERT INTO streamld_audit VALUES (NEW.name); END;
        CREATE TRIGGER guard INSTEAD OF INSERT ON streamld_delete BEGIN SELECT RAISE(ABORT, 'no'); END;
        ALTER TABLE streamld_stream ADD note TEXT;
        UPDATE streamld_stream SET note = 'mine';)");

    store_fixture(path).publish("c", "1");

    BOOST_TEST(value("SELECT group_concat(name) FROM streamld_audit") == "a,c");
    BOOST_TEST(value("SELECT sum(head) FROM heads") == "4");
    BOOST_TEST(value("SELECT count(note) FROM streamld_stream") == "2");
    BOOST_TEST(value("SELECT count(*) FROM pragma_foreign_key_check") == "0");
    BOOST_TEST(
        value("SELECT count(*) FROM sqlite_schema WHERE name IN ('guard', 'my \"index')") == "2"
    );
}

BOOST_AUTO_TEST_CASE(trigger_on_the_events_can_still_publish) {
    run("CREATE TRIGGER echo AFTER INSERT ON streamld_event WHEN NEW.payload = '3' "
        "BEGIN INSERT INTO streamld_publish (stream, payload) VALUES ('b', '0'); END");
    store_fixture store(path);

    store.publish("a", "3");

    BOOST_TEST(journal_story(store) == "a1 b1 a2 b2 a3 ");
}

BOOST_AUTO_TEST_CASE(large_events_reuse_the_space_of_the_old_table) {
    run("INSERT INTO streamld_publish (stream, content_type, payload) "
        "SELECT 'a', 'a/b', zeroblob(20000) FROM streamld_position");
    const auto before = std::filesystem::file_size(path);

    migrate(path);

    BOOST_TEST(std::filesystem::file_size(path) < before * 5 / 4);
}

BOOST_AUTO_TEST_CASE(journal_gets_what_happened_while_its_triggers_were_missing) {
    run("DROP TRIGGER streamld_journal_events; DROP TRIGGER streamld_journal_end;" +
        std::string(three_events) + "INSERT INTO streamld_close VALUES ('a')");

    store_fixture store(path);

    BOOST_TEST(journal_story(store) == "a1 b1 a2 a3 a4 b2 a:end ");
}

BOOST_AUTO_TEST_CASE(store_in_use_is_migrated_only_on_request) {
    plain_sqlite gateway(path);
    const std::string old_query = "SELECT last_event_at FROM streamld_stream";
    gateway.run(old_query);

    BOOST_TEST(fails_with(errc::foreign, [&] { const store_fixture store(path); }));
    gateway.run(old_query);

    BOOST_TEST(migrate(path).after.version == 2);
    BOOST_CHECK_THROW(gateway.run(old_query), streamld::tests::sql_failure);
    gateway.run(three_events);
}

BOOST_AUTO_TEST_CASE(two_engines_can_start_together) {
    const auto publish = [this] { return store_fixture(path).publish("a", "1"); };
    auto other = std::async(std::launch::async, publish);
    const auto own = publish();

    BOOST_TEST(own + other.get() == 3 + 4);
}

BOOST_AUTO_TEST_CASE(stopped_migration_changes_nothing) {
    const std::string before = schema_of(path);
    const auto stop = [](const streamld::store::job_progress& at) { return at.done == 0; };

    BOOST_TEST(fails_with(errc::closed, [&] { migrate(path, stop); }));

    BOOST_TEST(schema_of(path) == before);
    BOOST_TEST(verify(path).events == 3U);
}

BOOST_AUTO_TEST_CASE(copy_without_its_version_is_recognized) {
    run("DELETE FROM streamld_meta");

    BOOST_TEST(store_fixture(path).publish("a", "3") == 3);
}

BOOST_AUTO_TEST_CASE(copy_that_lost_a_table_is_refused) {
    run("DROP TABLE streamld_rule");

    BOOST_TEST(!verify(path).is_whole());
    BOOST_TEST(fails_with(errc::foreign, [&] { migrate(path); }));
}

BOOST_AUTO_TEST_SUITE_END()
