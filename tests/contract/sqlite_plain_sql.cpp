// engines: sqlite

// Publishing by plain SQL from any SQLite client, without streamld.

#include "support/commands.hpp"
#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

#include <fstream>

using boost::test_tools::per_element;
using streamld::store::errc;
using streamld::store::offset_t;
using streamld::tests::fails_with;
using streamld::tests::in_time;
using streamld::tests::needs_command;
using streamld::tests::one_event;
using streamld::tests::plain_sqlite;
using streamld::tests::run_command;
using streamld::tests::sql_failure;
using offsets = std::vector<offset_t>;

namespace {

struct shared_file {
    streamld::tests::temp_dir directory;
    std::string path = directory.file("store.db");
    streamld::tests::store_fixture store{"sqlite:" + path};
    plain_sqlite client{path};

    boost::asio::awaitable<void> trim_at_first_event(bool& is_refused) {
        streamld::store::trim_request request;
        request.stream = "a";
        request.through = 1;
        request.expected_head = 1;
        try {
            co_await store.engine().trim(std::move(request), in_time());
        } catch (const streamld::store::error& fault) {
            is_refused = fault.which() == errc::precondition;
        }
    }
};

std::string insert(const std::string& stream, const std::string& payload) {
    return "INSERT INTO streamld_publish (stream, payload) VALUES (" + stream + ", " + payload +
           ")";
}

std::string insert_once(const std::string& idempotency_key, const std::string& payload) {
    return "INSERT INTO streamld_publish_once (stream, idempotency_key, payload) VALUES ('a', '" +
           idempotency_key + "', " + payload + ")";
}

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_plain_sql, shared_file)

BOOST_AUTO_TEST_CASE(plain_insert_is_an_event_like_any_other) {
    store.publish("a", "1");
    client.run(insert("'a'", "'{\"n\":2}'"));
    store.publish("a", "3");
    client.run("INSERT INTO streamld_publish VALUES ('a', 'k', 'x', 'text/plain', 1)");

    const auto page = store.read_all("a");
    BOOST_TEST(page.offsets() == (offsets{1, 2, 3, 4}), per_element());
    BOOST_TEST(page.events[1].payload == "{\"n\":2}");
    BOOST_TEST(!page.events[1].is_checked);
    BOOST_TEST(page.events[2].is_checked);
    BOOST_TEST(page.events[3].key.value() == "k");
    BOOST_TEST(page.events[3].content_type == "text/plain");
    BOOST_TEST(page.events[3].is_snapshot);
    BOOST_TEST(store.info("a")->bounds.head == 4);
}

BOOST_AUTO_TEST_CASE(plain_insert_has_its_millisecond_and_an_older_program_whole_seconds) {
    const std::string now = "SELECT CAST((julianday('now') - 2440587.5) * 86400000 AS INTEGER)";
    const std::int64_t before = std::stoll(client.value(now));
    client.run(insert("'a'", "'1'"));
    const std::int64_t after = std::stoll(client.value(now));
    client.run("UPDATE streamld_stream SET head = 2;"
               "INSERT INTO streamld_event (id, created_at, payload) VALUES (1 << 40 | 2, 7, '2')");

    const auto events = store.read_all("a").events;

    BOOST_TEST_REQUIRE(events.size() == 2U);
    BOOST_TEST(events[0].created_at_ms >= before - 1); // The day's fraction is rounded.
    BOOST_TEST(events[0].created_at_ms <= after + 1);
    BOOST_TEST(events[0].created_at == events[0].created_at_ms / 1000);
    BOOST_TEST(!events[0].is_checked);
    BOOST_TEST(events[1].created_at_ms == 7000);
    BOOST_TEST(events[1].is_checked);
}

BOOST_AUTO_TEST_CASE(trim_judges_its_condition_behind_an_open_transaction) {
    store.publish("a", "1");
    client.run("BEGIN IMMEDIATE; " + insert("'a'", "'2'"));
    bool is_refused = false;
    store.loop.start(trim_at_first_event(is_refused));
    store.loop.until([&] { return store.engine().figures().waiting_appends == 1; });

    client.run("COMMIT");
    store.loop.join();

    BOOST_TEST(is_refused);
    BOOST_TEST(store.read_all("a").events.size() == 2U);
}

BOOST_AUTO_TEST_CASE(one_stream_too_many_is_refused_alone) {
    store.publish("known", "1");
    client.run("INSERT INTO streamld_stream (id, name, epoch, created_at) "
               "VALUES (8388607, 'last', '0123456789abcdef', 0)");
    // Both wait for the lock, and then go into one group.
    client.run("BEGIN IMMEDIATE");
    offset_t known = 0;
    bool is_full = false;
    const auto publish_known = [&]() -> boost::asio::awaitable<void> {
        auto request = one_event("known", "2");
        const auto stored = co_await store.engine().append(std::move(request), in_time());
        known = stored.first;
    };
    const auto publish_new = [&]() -> boost::asio::awaitable<void> {
        auto request = one_event("new", "1");
        try {
            co_await store.engine().append(std::move(request), in_time());
        } catch (const streamld::store::error& fault) {
            is_full = fault.which() == errc::full;
        }
    };
    store.loop.start(publish_known());
    store.loop.start(publish_new());
    store.loop.until([&] { return store.engine().figures().waiting_appends == 2; });

    client.run("COMMIT");
    store.loop.join();

    BOOST_TEST(known == 2);
    BOOST_TEST(is_full);
    BOOST_TEST(store.observer.troubles().empty());
}

BOOST_AUTO_TEST_CASE(several_rows_and_selects_are_numbered_in_order) {
    client.run(
        "INSERT INTO streamld_publish (stream, payload) VALUES ('a', '1'), ('b', '1'), ('a', '2')"
    );
    client.run("CREATE TABLE mine (n INTEGER); INSERT INTO mine VALUES (3), (4), (5)");
    client.run("INSERT INTO streamld_publish (stream, payload) SELECT 'a', CAST(n AS TEXT) FROM "
               "mine ORDER BY n");

    const auto page = store.read_all("a");
    BOOST_TEST(page.offsets() == (offsets{1, 2, 3, 4, 5}), per_element());
    for (const auto& event : page.events)
        BOOST_TEST(event.payload == std::to_string(event.offset));
}

BOOST_AUTO_TEST_CASE(event_goes_with_its_transaction_and_savepoint) {
    client.run("BEGIN; " + insert("'a'", "'1'") + "; ROLLBACK");
    BOOST_TEST(!store.info("a").has_value());

    client.run(
        "BEGIN; " + insert("'a'", "'1'") + "; SAVEPOINT s; " + insert("'a'", "'2'") +
        "; ROLLBACK TO s; " + insert("'a'", "'3'") + "; COMMIT"
    );

    const auto page = store.read_all("a");
    BOOST_TEST(page.offsets() == (offsets{1, 2}), per_element());
    BOOST_TEST(page.events.back().payload == "3");
}

BOOST_AUTO_TEST_CASE(conflict_clauses_of_the_client_change_nothing) {
    for (const char* clause : {"OR IGNORE", "OR REPLACE", "OR FAIL", "OR ABORT"}) {
        const std::string verb =
            std::string("INSERT ") + clause + " INTO streamld_publish (stream, payload) VALUES ";
        client.run(verb + "('a', '1')");
        BOOST_CHECK_THROW(client.run(verb + "('a', '{')"), sql_failure);
        BOOST_CHECK_THROW(client.run(verb + "('..', '1')"), sql_failure);
    }

    BOOST_TEST(store.read_all("a").offsets() == (offsets{1, 2, 3, 4}), per_element());
}

BOOST_AUTO_TEST_CASE(names_and_keys_follow_the_rules) {
    const std::vector<std::string> faulty{
        "NULL",
        "''",
        "'.'",
        "'..'",
        "5",
        "x'61'",
        "char(10)",
        "char(127)",
        "char(133)",
        "'a' || char(0) || 'b'",
        "CAST(x'FF' AS TEXT)",
        "CAST(x'C3' AS TEXT)",
        "CAST(x'EDA080' AS TEXT)",
        "CAST(x'C0AF' AS TEXT)",
        "CAST(x'F4908080' AS TEXT)",
        "CAST(x'C3A9A9' AS TEXT)",
        "printf('%.513c', 'x')",
    };
    for (const auto& name : faulty) {
        BOOST_CHECK_THROW(client.run(insert(name, "'1'")), sql_failure);
        if (name == "NULL" || name == "'.'" || name == "'..'") continue;
        BOOST_CHECK_THROW(
            client.run(
                "INSERT INTO streamld_publish (stream, key, payload) VALUES ('a', " + name +
                ", '1')"
            ),
            sql_failure
        );
    }

    for (const char* name :
         {"char(233)", "char(128512)", "char(65535)", "'a b'", "printf('%.512c', 'x')"})
        client.run(insert(name, "'1'"));
    BOOST_TEST(client.value("SELECT count(*) FROM streamld_stream") == "5");
}

BOOST_AUTO_TEST_CASE(payloads_follow_the_rules) {
    for (const char* payload : {"NULL", "''", "'{'", "'01'", "5", "x''", "'1' || char(0)"})
        BOOST_CHECK_THROW(client.run(insert("'a'", payload)), sql_failure);
    BOOST_CHECK_THROW(
        client.run("INSERT INTO streamld_publish (stream, payload, content_type) VALUES ('a', "
                   "'[]', 'application/ld+json')"),
        sql_failure
    );
    BOOST_CHECK_THROW(
        client.run("INSERT INTO streamld_publish (stream, payload, content_type) VALUES ('a', '1', "
                   "'Text/Plain; x=y')"),
        sql_failure
    );
    BOOST_TEST(!store.info("a").has_value());

    client.run(insert("'a'", "x'5B315D'"));
    client.run("INSERT INTO streamld_publish (stream, payload, content_type) VALUES ('a', x'00FF', "
               "'image/png')");
    const auto page = store.read_all("a");
    BOOST_TEST(page.events[0].payload == "[1]");
    BOOST_TEST((page.events[1].payload == std::string("\0\xFF", 2)));
}

BOOST_AUTO_TEST_CASE(publishes_without_trusting_the_schema) {
    client.run("PRAGMA trusted_schema = OFF");
    client.run(insert("'a'", "'{\"n\" : [1.10, \"a  b\"]}'"));
    client.run(insert("'a'", "' \"a  b\" '"));
    client.run("INSERT INTO streamld_publish VALUES ('a', NULL, '{', 'text/plain', 0)");

    // Malformed, or JSON5: SQLite's own functions take that from 3.42 on.
    for (const char* payload :
         {"'{'", "'{a:1}'", "'[1,]'", "'[0x1]'", "'1,2'", "'01'", "'x'", "'NaN'"})
        BOOST_CHECK_THROW(client.run(insert("'a'", payload)), sql_failure);

    const auto page = store.read_all("a");
    BOOST_REQUIRE(page.events.size() == 3U);
    BOOST_TEST(page.events[0].payload == "{\"n\" : [1.10, \"a  b\"]}");
    BOOST_TEST(page.events[1].payload == " \"a  b\" ");
}

// ---------------------------------------------------------------- the event's number, and repeats

BOOST_AUTO_TEST_CASE(publisher_reads_the_number_in_its_transaction) {
    store.publish("a", "1");

    client.run("BEGIN IMMEDIATE; " + insert("'a'", "'2'"));
    const std::string number = client.value("SELECT head FROM streamld_stream WHERE name = 'a'");
    client.run("COMMIT");

    BOOST_TEST(number == "2");
}

BOOST_AUTO_TEST_CASE(repeated_publish_appends_nothing_and_finds_its_number) {
    store.publish("a", "1");
    for (int i = 0; i < 3; ++i) {
        client.run(insert_once("k", "'2'"));
        client.run(insert("'a'", "'3'"));
    }

    BOOST_TEST(store.info("a")->bounds.head == 5);
    BOOST_TEST(
        client.value("SELECT sequence FROM streamld_publish_once "
                     "WHERE stream = 'a' AND idempotency_key = 'k'") == "2"
    );
}

BOOST_AUTO_TEST_CASE(another_publish_with_its_idempotency_key_is_refused) {
    client.run(insert_once("k", "'1'"));

    BOOST_CHECK_THROW(client.run(insert_once("k", "'2'")), sql_failure);
    BOOST_CHECK_THROW(
        client.run("INSERT INTO streamld_publish_once (stream, idempotency_key, payload, key) "
                   "VALUES ('a', 'k', '1', 'other')"),
        sql_failure
    );
    BOOST_CHECK_THROW(client.run(insert_once("", "'1'")), sql_failure);
    BOOST_CHECK_THROW(client.run(insert_once("a b", "'1'")), sql_failure);
    BOOST_CHECK_THROW(
        client.run("INSERT INTO streamld_publish_once (stream, payload) VALUES ('a', '1')"),
        sql_failure
    );
    BOOST_TEST(store.info("a")->bounds.head == 1);
}

BOOST_AUTO_TEST_CASE(refused_publish_leaves_its_idempotency_key_free) {
    BOOST_CHECK_THROW(client.run(insert_once("k", "'{'")), sql_failure);

    client.run(insert_once("k", "'1'"));

    BOOST_TEST(store.info("a")->bounds.head == 1);
}

BOOST_AUTO_TEST_CASE(idempotency_keys_of_sql_and_of_the_engine_are_the_same) {
    const auto publish = [&](const std::string& token, const std::string& payload) {
        auto request = one_event("a", payload);
        request.idempotency_key = token;
        return store.append(std::move(request));
    };
    client.run(insert_once("by-sql", "'1'"));
    publish("by-engine", "2");

    BOOST_TEST(publish("by-sql", "1").replayed);
    BOOST_TEST(publish("by-sql", "1").first == 1);
    BOOST_TEST(fails_with(errc::idempotency_conflict, [&] { publish("by-sql", "9"); }));
    client.run(insert_once("by-engine", "'2'"));
    BOOST_CHECK_THROW(client.run(insert_once("by-engine", "'9'")), sql_failure);
    BOOST_TEST(store.info("a")->bounds.head == 2);
}

BOOST_AUTO_TEST_CASE(repeated_publish_of_a_trimmed_event_appends_nothing) {
    client.run(insert_once("k", "'1'"));
    store.trim("a", 1);
    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        return client.value("SELECT count(*) FROM streamld_event") == "0";
    }));

    client.run(insert_once("k", "'1'"));
    auto request = one_event("a", "1");
    request.idempotency_key = "k";

    BOOST_TEST(store.append(std::move(request)).replayed);
    BOOST_TEST(store.info("a")->bounds.head == 1);
}

BOOST_AUTO_TEST_CASE(the_shell_of_sqlite_publishes, *needs_command("sqlite3 -version")) {
    const auto shell = run_command(
        "sqlite3 '" + path +
        "' \"INSERT INTO streamld_publish (stream, payload) VALUES ('a', '1')\""
    );

    BOOST_TEST(shell.status == 0, shell.output);
    BOOST_TEST(store.read_all("a").events.size() == 1U);
}

BOOST_AUTO_TEST_CASE(
    python_publishes_in_its_own_transaction, *needs_command("python3 -c 'import sqlite3'")
) {
    const std::string script = directory.file("publish.py");
    std::ofstream(script) << R"py(
import sqlite3, sys
db = sqlite3.connect(sys.argv[1])
with db:
    db.execute("CREATE TABLE mine (id INTEGER)")
    db.execute("INSERT INTO mine VALUES (1)")
    db.executemany("INSERT INTO streamld_publish (stream, key, payload) VALUES (?, ?, ?)",
                   [("a", "k", "1"), ("a", None, "2")])
)py";
    const auto python = run_command("python3 '" + script + "' '" + path + "'");

    BOOST_TEST(python.status == 0, python.output);
    BOOST_TEST(store.read_all("a").events.size() == 2U);
}

BOOST_AUTO_TEST_CASE(view_inside_a_transaction_of_the_engine_keeps_the_numbers) {
    auto work = [&](streamld::store::tx_handle& tx) -> boost::asio::awaitable<void> {
        co_await tx.publish_tx("a", "1");
        std::vector<streamld::store::tx_handle::sql_value> none;
        co_await tx.execute(
            "INSERT INTO streamld_publish (stream, payload) VALUES ('a', '2')", std::move(none)
        );
        const offset_t third = co_await tx.publish_tx("a", "3");
        BOOST_TEST(third == 3);
    };
    store.transact(work);

    BOOST_TEST(store.read_all("a").offsets() == (offsets{1, 2, 3}), per_element());
    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        return store.observer.grown_head("a") == 3;
    }));
}

BOOST_AUTO_TEST_CASE(temporary_tables_and_triggers_end_with_the_engines_transaction) {
    auto work = [&](streamld::store::tx_handle& tx) -> boost::asio::awaitable<void> {
        for (const char* sql :
             {"CREATE TEMP TABLE mine (n INTEGER)",
              "CREATE TEMP TRIGGER watch AFTER INSERT ON streamld_event BEGIN INSERT INTO mine "
              "VALUES (1); END"}) {
            std::vector<streamld::store::tx_handle::sql_value> none;
            co_await tx.execute(sql, std::move(none));
        }
    };

    store.transact(work);
    store.transact(work);

    BOOST_TEST(store.publish("a", "1") == 1);
}

BOOST_AUTO_TEST_SUITE_END()
