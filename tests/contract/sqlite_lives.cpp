// engines: sqlite

// Deletions, rules and keys in plain SQL, and what becomes of the rows and ids of deleted streams.

#include "contract/life_verbs.hpp"
#include "contract/sqlite_life_file.hpp"

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_lives, streamld::tests::life_file)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::offset_t;

BOOST_AUTO_TEST_CASE(sql_deletes_and_makes_again_whatever_the_clause) {
    client.run("PRAGMA trusted_schema = OFF; PRAGMA recursive_triggers = ON");
    for (const std::string clause : {"", "OR IGNORE", "OR REPLACE", "OR FAIL"}) {
        publish_by_sql("a");
        client.run(
            "INSERT " + clause + " INTO streamld_delete (stream) VALUES ('a'), ('a'), ('b')"
        );
    }
    client.run("INSERT INTO streamld_close (stream) VALUES ('a')");

    BOOST_TEST(journal_story(store) == "a:deleted@4 a:end ");
    BOOST_TEST(store.info("a")->bounds.head == 4);
    BOOST_TEST(store.observer.restores() == 0U);
}

BOOST_AUTO_TEST_CASE(engine_sweeps_what_sql_deleted_and_uses_the_id_again) {
    store.publish_many("a", 1200);
    store.save_offset("a", "c", 1);
    amend(store, noting(store, "a", {{"n", "v"}}));
    client.run("INSERT INTO streamld_publish_once (stream, idempotency_key, payload) "
               "SELECT 'a', 'k' || n, '1' FROM streamld_position");

    delete_by_sql("a");
    wait_for_free_ids();

    for (const std::string table : {"event", "consumer", "idempotency", "attribute"})
        BOOST_TEST(rows_in("streamld_" + table) == 0);
    BOOST_TEST(rows_in("streamld_journal") == 1);
    BOOST_TEST(store.publish("b", "1") == 1);
    BOOST_TEST(id_of("b") == "1");
}

BOOST_AUTO_TEST_CASE(id_waits_for_its_rows_until_an_engine_opens_the_store) {
    store.close();
    client.run("INSERT INTO streamld_publish_once (stream, idempotency_key, payload) "
               "VALUES ('a', 'k', '1')");
    delete_by_sql("a");

    publish_by_sql("b");

    BOOST_TEST(id_of("b") == "2");
    BOOST_TEST(is_whole());
    store.open();
    wait_for_free_ids();
    BOOST_TEST(rows_in("streamld_event") == 1);
}

BOOST_AUTO_TEST_CASE(store_with_the_highest_id_taken_has_room_behind_a_deletion) {
    store.publish("a", "1");
    store.publish("b", "1");
    client.run("INSERT INTO streamld_stream (id, name, epoch, created_at) "
               "VALUES (8388607, 'last', '0123456789abcdef', 0)");
    delete_stream(store, "a");
    delete_stream(store, "b");
    wait_for_free_ids();

    publish_by_sql("c");
    store.publish("d", "1");

    BOOST_CHECK_THROW(publish_by_sql("e"), sql_failure);
    BOOST_TEST(is_whole());
}

template <class Result>
static boost::asio::awaitable<void> dropping(boost::asio::awaitable<Result> call) {
    co_await std::move(call);
}

BOOST_AUTO_TEST_CASE(two_lives_in_one_commit_are_reported_in_order_with_their_epochs) {
    store.publish("a", "1");
    const std::string first = store.info("a")->bounds.epoch;
    listening_engine engine(path);
    std::uint64_t waiting = 0;
    const auto line_up = [&](auto call) {
        store.loop.start(dropping(std::move(call)));
        ++waiting;
        store.loop.until([&] { return engine->figures().waiting_appends == waiting; });
    };
    client.run("BEGIN IMMEDIATE");
    line_up(engine->append(one_event("a", "2"), in_time()));
    line_up(engine->delete_stream(deletion_of("a"), in_time()));
    line_up(engine->append(one_event("a", "3"), in_time()));

    client.run("COMMIT");
    store.loop.join();

    const std::string second = store.info("a")->bounds.epoch;
    const std::vector<std::string> expected{"a2/" + first, "a:deleted@2", "a3/" + second};
    BOOST_TEST(engine.heard() == expected, boost::test_tools::per_element());
    BOOST_TEST(first != second);
}

BOOST_AUTO_TEST_CASE(journal_stays_level_behind_rows_that_stay_and_across_restarts) {
    const auto publish_rows = [&](const std::string& stream, int count) {
        client.run(
            "INSERT INTO streamld_publish (stream, payload) SELECT '" + stream +
            "', '1' FROM streamld_position LIMIT " + std::to_string(count)
        );
    };
    publish_rows("kept", 400);

    for (offset_t round = 1; round <= 16; ++round) {
        publish_rows("trimmed", 50);
        store.trim("trimmed", round * 50);
        store.loop.until([&] { return rows_in("streamld_event") == 400; });
        store.reopen();
    }

    BOOST_TEST(rows_in("streamld_journal") <= 700);
    BOOST_TEST(journal_page(store).head == 1200);
    BOOST_TEST(is_whole());
}

BOOST_AUTO_TEST_CASE(sql_sets_changes_and_removes_rules) {
    client.run("PRAGMA trusted_schema = OFF; "
               "INSERT INTO streamld_retention (stream, age) VALUES ('a', 1), ('b', 1); "
               "INSERT INTO streamld_retention (stream, count) VALUES ('a', 2.0); "
               "INSERT INTO streamld_retention (prefix, count) VALUES ('', 3); "
               "UPDATE streamld_retention SET count = count + 1 WHERE prefix = ''; "
               "DELETE FROM streamld_retention WHERE stream = 'b'");

    BOOST_CHECK(rules(store, false) == std::vector{keeping(2, "a")});
    BOOST_CHECK(rules(store, true) == std::vector{keeping(4, "", true)});
}

BOOST_AUTO_TEST_CASE(sql_refuses_wrong_rules) {
    const std::string insert =
        "INSERT OR IGNORE INTO streamld_retention (stream, prefix, age) VALUES ";
    for (const char* scope : {"NULL, NULL", "'a', 'a'", "'', NULL", "NULL, char(7)", "NULL, 'a.*'"})
        BOOST_CHECK_THROW(client.run(insert + "(" + scope + ", 1)"), sql_failure);
    for (const char* age : {"-1", "1.5", "'1d'", "1 << 53"})
        BOOST_CHECK_THROW(client.run(insert + "('a', NULL, " + age + ")"), sql_failure);
    BOOST_CHECK_THROW(
        client.run("INSERT INTO streamld_retention (stream, expire_at) VALUES ('a', 1900000000)"),
        sql_failure
    );
}

BOOST_AUTO_TEST_CASE(view_has_the_newest_event_of_each_key) {
    for (const char* key : {"trimmed", "x", "y", "x"})
        store.publish_key("a", key, "1");
    store.publish_key("b", "x", "1");
    store.trim("a", 1);
    client.run("INSERT INTO streamld_publish (stream, key, payload, content_type) "
               "VALUES ('a', 'y', 'null', 'application/vnd.streamld.tombstone+json')");

    const auto found = client.value("SELECT group_concat(key || sequence || ':' || deleted) "
                                    "FROM streamld_latest WHERE stream = 'a'");

    BOOST_TEST(found == "x4:0,y5:1");
}

BOOST_AUTO_TEST_CASE(verify_finds_a_hole_in_the_journal) {
    publish_by_sql("a");
    publish_by_sql("a");

    client.run("DELETE FROM streamld_journal WHERE position = 1");

    BOOST_TEST(!is_whole());
}

BOOST_AUTO_TEST_SUITE_END()
