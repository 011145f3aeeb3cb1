// engines: postgres

// The SQL functions for rules, keys and idempotent publishing, used together with an engine.

#include "contract/life_verbs.hpp"
#include "store/common/attributed.hpp"
#include "support/plain_postgres.hpp"
#include "support/postgres_server.hpp"
#include "support/store_fixture.hpp"

#include <boost/test/unit_test.hpp>

namespace life = streamld::tests::life;

using streamld::tests::plain_postgres;
using streamld::tests::sql_failure;
using streamld::tests::store_fixture;
using streamld::tests::test_database;

namespace {

struct served_by_sql {
    test_database database;
    store_fixture store{database.url()};
    plain_postgres client{database.url()};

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

BOOST_FIXTURE_TEST_SUITE(contract_postgres_functions, served_by_sql)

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
          "'s', tombstone_age => -1",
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

BOOST_AUTO_TEST_CASE(library_transaction_may_use_the_statement_of_an_old_gateway) {
    client.run("SELECT streamld.set_retention('s', count => 1)");
    auto work = [](streamld::store::tx_handle& tx) -> boost::asio::awaitable<void> {
        std::vector<streamld::store::tx_handle::sql_value> scope{std::string("s"), nullptr};
        co_await tx.execute("SELECT streamld.remove_retention($1, $2)", std::move(scope));
    };

    store.transact(work);

    BOOST_TEST(life::rules(store, false).empty());
}

BOOST_AUTO_TEST_CASE(sql_and_the_engine_split_the_same_wrappers_and_read_them_back_unchanged) {
    const std::string binary(streamld::store::attributed_type);
    const std::string header = R"({"streamldtype":"a/b+json","id":"1")";
    const std::vector<std::pair<std::string, std::string>> wrappers{
        {binary + "+json", header + R"(,"data":[1]})"},
        {binary, header + "}\n[1]"},
        {binary, header + "}\nnot JSON"},
        // wrap() produces none of the following.
        {binary + "+json", header + R"(,"data":1} )"},
        {binary, header + "}\n"},
        {binary, "x"},
    };

    for (const auto& [type, payload] : wrappers) {
        auto request = streamld::tests::one_event("engine", payload);
        request.content_type = type;
        store.append(request);
        std::string call = "SELECT streamld.publish('sql', '";
        client.run(call.append(payload).append("', NULL, '").append(type).append("')"));
    }

    BOOST_TEST(
        client.value("SELECT array_agg(sequence ORDER BY sequence) FROM streamld.event WHERE "
                     "attributes IS NOT NULL") == "{1,1,2,2,3,3}"
    );
    for (const char* stream : {"engine", "sql"}) {
        streamld::store::read_request request;
        request.stream = stream;
        const auto page =
            store.loop.await(store.engine().read(request, streamld::tests::in_time()));
        const auto sizes = store.payload_sizes({stream, 0, 9});
        for (std::size_t i = 0; i < wrappers.size(); ++i) {
            BOOST_TEST(sizes.at(i) == wrappers[i].second.size());
            BOOST_TEST(page.events.at(i).content_type == wrappers[i].first);
            BOOST_TEST(page.events.at(i).payload == wrappers[i].second);
        }
    }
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
    client.run("CREATE COLLATION other FROM \"POSIX\";"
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
