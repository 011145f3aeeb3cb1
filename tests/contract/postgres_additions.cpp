// What newer versions add to the schema: who brings it there, and what it is good for.

#include "contract/life_verbs.hpp"
#include "store/maintenance.hpp"
#include "store/open_store.hpp"
#include "store/postgres/migrations.hpp"
#include "support/plain_postgres.hpp"
#include "support/postgres_server.hpp"
#include "support/store_fixture.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <sstream>

namespace life = streamld::tests::life;

using streamld::store::errc;
using streamld::store::schema_part;
using streamld::store::schema_text;
using streamld::tests::fails_with;
using streamld::tests::plain_postgres;
using streamld::tests::sql_failure;
using streamld::tests::store_fixture;
using streamld::tests::test_database;

namespace {

struct served_by_sql {
    test_database database;
    store_fixture store{database.url()};
    plain_postgres client{database.url()};

    [[nodiscard]] std::string newest_addition() {
        return client.value("SELECT value FROM streamld.meta WHERE key = 'additions'");
    }

    // As the release before had the schema.
    void forget_additions() {
        client.run("DELETE FROM streamld.meta WHERE key = 'additions';"
                   "ALTER TABLE streamld.stream_head REPLICA IDENTITY DEFAULT;"
                   "DROP FUNCTION streamld.publish_once(text, text, text, text, text, boolean)");
    }

    /// The first release's schema, and the store's address for a role that may add nothing to it.
    std::string with_first_schema() {
        store.close();
        client.run("DROP SCHEMA streamld CASCADE");
        client.run(schema_text("postgres", schema_part::tables_and_roles)); // For the role.
        client.run("DROP SCHEMA streamld CASCADE");
        client.run(
            "BEGIN;" + std::string(streamld::store::postgres::migrations().front().sql) +
            "COMMIT; INSERT INTO streamld.meta VALUES ('schema_version', '1');"
            "GRANT USAGE ON SCHEMA streamld TO streamld_gateway;"
            "GRANT ALL ON ALL TABLES IN SCHEMA streamld TO streamld_gateway;"
            "GRANT EXECUTE ON ALL FUNCTIONS IN SCHEMA streamld TO streamld_gateway"
        );
        const std::string url = database.url();
        return url + (url.find('?') == std::string::npos ? "?" : "&") +
               "options=-crole%3Dstreamld_gateway";
    }

    std::string fault_of(const std::string& sql) {
        try {
            client.run(sql);
        } catch (const sql_failure& fault) {
            return fault.what();
        }
        return {};
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_postgres_additions, served_by_sql)

BOOST_AUTO_TEST_CASE(an_older_schema_gets_them_at_the_next_start) {
    const std::string newest = newest_addition();
    forget_additions();

    store.reopen();

    BOOST_TEST(newest_addition() == newest);
    BOOST_TEST(client.value("SELECT value FROM streamld.meta WHERE key = 'schema_version'") == "1");
    BOOST_TEST(client.value("SELECT streamld.publish_once('s', 'k', '1')") == "1");
}

BOOST_AUTO_TEST_CASE(a_gateway_that_may_not_add_them_works_and_says_so) {
    store.close();
    client.run("DROP SCHEMA streamld CASCADE");
    client.run(schema_text("postgres", schema_part::tables_and_roles));
    forget_additions();
    const std::string role = "options=-crole%3Dstreamld_gateway";
    const std::string url = database.url();

    store_fixture limited(url + (url.find('?') == std::string::npos ? "?" : "&") + role);

    BOOST_TEST(limited.publish("s", "1") == 1);
    BOOST_TEST(newest_addition().empty());
    const auto told = limited.observer.troubles();
    BOOST_TEST(std::count(told.begin(), told.end(), streamld::store::errc::foreign) == 1);
}

BOOST_AUTO_TEST_CASE(a_schema_without_them_keeps_whole_seconds_and_open_streams) {
    store.publish("moved", "1");
    std::stringstream moved;
    streamld::store::export_store(database.url(), moved, {});
    const std::string limited = with_first_schema();

    streamld::store::import_store(moved, limited);
    {
        store_fixture older(limited);
        older.publish("moved", "2");
        for (const auto& event : older.read_all("moved").events)
            BOOST_TEST(event.created_at_ms == event.created_at * 1000);
        auto found = older.engine().find_moments("moved", {0}, streamld::tests::in_time());
        BOOST_TEST(older.loop.await(std::move(found)).offsets.at(0) == 1);
        BOOST_TEST(!older.info("moved")->bounds.is_closed);
        for (const char* stream : {"moved", "new"})
            BOOST_TEST(fails_with(errc::foreign, [&] { older.close_stream(stream); }));
    }

    store.open(); // As the owner.
    store.publish("moved", "3");
    BOOST_TEST(store.read_all("moved").events.size() == 3U);
    BOOST_TEST(client.value("SELECT count(millisecond) FROM streamld.event") == "1");
}

BOOST_AUTO_TEST_CASE(a_running_gateway_with_its_old_rights_uses_them_once_they_are_there) {
    store_fixture limited(with_first_schema());
    limited.publish_key("a", "k", "1");
    limited.publish("b", "1");
    limited.publish("a", "2");
    BOOST_TEST(life::rules(limited, true).empty());
    BOOST_TEST(life::describe(limited, "a").info.bounds.head == 2);
    BOOST_TEST(!limited.read_all("none").bounds.exists);
    BOOST_TEST(fails_with(errc::foreign, [&] { life::delete_stream(limited, "b"); }));
    BOOST_TEST(fails_with(errc::foreign, [&] { life::journal_page(limited); }));

    client.run(schema_text("postgres", schema_part::additions));

    BOOST_TEST(life::journal_story(limited) == "a1 a2 b1 ");
    life::delete_stream(limited, "b");
    life::amend(limited, life::noting(limited, "b", {{"n", "v"}}));
    life::set_rule(limited, life::keeping(1, "b"));
    limited.publish("b", "2");
    client.run(schema_text("postgres", schema_part::additions));
    BOOST_TEST(life::journal_story(limited) == "a1 a2 b:deleted@1 b2 ");
    BOOST_TEST(life::describe(limited, "b", {"n"}).attributes.at("n") == "v");
    BOOST_TEST(life::rules(limited, false).size() == 1U);
}

BOOST_AUTO_TEST_CASE(they_give_the_roles_what_the_script_of_roles_does_and_strangers_nothing) {
    store.close();
    client.run(std::string(streamld::store::postgres::roles()));
    const std::string all_rights =
        "SELECT string_agg(x, ' ' ORDER BY x) FROM ("
        "SELECT concat(proname, ':', unnest(coalesce(proacl, acldefault('f', proowner)))) AS x "
        "FROM pg_proc WHERE pronamespace = 'streamld'::regnamespace UNION ALL "
        "SELECT concat(relname, ':', unnest(relacl)) "
        "FROM pg_class WHERE relnamespace = 'streamld'::regnamespace) AS rights";
    const std::string by_roles = client.value(all_rights);

    client.run(schema_text("postgres", schema_part::additions));

    BOOST_TEST(client.value(all_rights) == by_roles);
    BOOST_TEST(by_roles.find(":=") == std::string::npos);
    BOOST_TEST(by_roles.find("delete_stream:streamld_publisher") == std::string::npos);
}

BOOST_AUTO_TEST_CASE(sql_and_the_gateway_know_each_others_rules) {
    client.run("SELECT streamld.set_retention(prefix => '', age => 9);"
               "SELECT streamld.set_retention(prefix => '', count => 5)");
    life::set_rule(store, life::keeping(7, "s"));

    BOOST_TEST((life::rules(store, true) == std::vector{life::keeping(5, "", true)}));
    BOOST_TEST(client.value("SELECT count FROM streamld.retention WHERE stream = 's'") == "7");
    BOOST_TEST(client.value("SELECT streamld.remove_retention(prefix => 's')") == "f");
    BOOST_TEST(client.value("SELECT streamld.remove_retention(stream => 's')") == "t");
    for (const std::string wrong :
         {"count => 1",
          "'s', 'p'",
          "'..'",
          "''",
          "'s', bytes => -1",
          "'s', expire_at => 1900000000",
          "prefix => 'a.*'"})
        BOOST_TEST(
            fault_of("SELECT streamld.set_retention(" + wrong + ")").starts_with("streamld: ")
        );
}

BOOST_AUTO_TEST_CASE(sql_reads_the_newest_event_of_each_key) {
    for (const char* key : {"trimmed", "b", "a", "b"})
        store.publish_key("s", key, "1");
    store.publish("s", "5");
    store.trim("s", 1);
    client.run(
        "SELECT streamld.publish('s', 'null', 'a', 'application/vnd.streamld.tombstone+json')"
    );

    BOOST_TEST(
        client.value(
            "SELECT string_agg(concat_ws(' ', sequence, key, payload_text, deleted), ', ') "
            "FROM streamld.latest('s')"
        ) == "4 b 1 f, 6 a null t"
    );
}

BOOST_AUTO_TEST_CASE(the_owner_can_add_them_by_script_again_and_again) {
    const std::string newest = newest_addition();
    forget_additions();

    client.run(schema_text("postgres", schema_part::additions));
    client.run(schema_text("postgres", schema_part::additions));

    BOOST_TEST(newest_addition() == newest);
}

BOOST_AUTO_TEST_CASE(every_table_can_be_replicated) {
    // A primary key, or the whole row.
    BOOST_TEST(
        client.value("SELECT string_agg(c.relname, ', ') FROM pg_class AS c "
                     "WHERE c.relnamespace = 'streamld'::regnamespace AND c.relkind = 'r' "
                     "AND c.relreplident <> 'f' AND NOT EXISTS (SELECT 1 FROM pg_index AS i "
                     "WHERE i.indrelid = c.oid AND i.indisprimary)") == ""
    );
}

BOOST_AUTO_TEST_CASE(names_may_come_from_columns_with_a_collation) {
    client.run("CREATE COLLATION other (provider = icu, locale = 'de');"
               "CREATE TABLE shop (name text COLLATE \"C\", key text COLLATE other);"
               "INSERT INTO shop VALUES ('s', 'k')");

    for (const char* call :
         {"publish(key, '1', key => name)",
          "publish(name, '1'::jsonb, key => key)",
          "publish(key, '1'::bytea)",
          "publish_once(name, key, '1', key => key)",
          "save_offset(key, name, 1)",
          "set_retention(key, count => 1)",
          "remove_retention(key)",
          "latest(key)",
          "delete_stream(key)"})
        BOOST_TEST(fault_of(std::string("SELECT streamld.") + call + " FROM shop") == "", call);
}

BOOST_AUTO_TEST_CASE(an_idempotency_key_publishes_once) {
    const std::string publish = "SELECT streamld.publish_once('s', 'k', '{\"id\":1}', key => 'x')";

    BOOST_TEST(client.value(publish) == "1");
    BOOST_TEST(client.value("SELECT streamld.publish('s', '2')") == "2");
    BOOST_TEST(client.value(publish) == "1");
    BOOST_TEST(store.info("s")->bounds.head == 2);
    BOOST_TEST(
        fault_of("SELECT streamld.publish_once('s', 'k', '{\"id\":1}')") ==
        "streamld: this idempotency key was used for another publish"
    );
    BOOST_TEST(fault_of("SELECT streamld.publish_once('new', 'a b', '1')").starts_with("streamld: ")
    );
    BOOST_TEST(!store.info("new"));
}

BOOST_AUTO_TEST_CASE(sql_and_the_gateway_know_each_others_idempotency_keys) {
    auto request = streamld::tests::one_event("s", "{\"id\": 1}");
    request.idempotency_key = "k";
    request.events.front().key = "x";
    request.events.front().is_snapshot = true;
    request.content_type = "application/ld+json";
    store.append(request);

    BOOST_TEST(
        client.value("SELECT streamld.publish_once('s', 'k', '{\"id\": 1}', 'x', "
                     "'application/ld+json', true)") == "1"
    );
    client.run("SELECT streamld.publish_once('s', 'by-sql', '\"\u00e9\"')");
    auto repeated = streamld::tests::one_event("s", "\"\u00e9\"");
    repeated.idempotency_key = "by-sql";
    BOOST_TEST(store.append(repeated).replayed);
    BOOST_TEST(store.info("s")->bounds.head == 2);
}

BOOST_AUTO_TEST_SUITE_END()
