// engines: sqlite

// Staged events must be indistinguishable from merged ones, for the engine and for plain SQL.

#include "contract/life_verbs.hpp"
#include "contract/sqlite_life_file.hpp"
#include "store/common/attributed.hpp"
#include "store/sqlite/staging.hpp"

#include <random>
#include <sstream>

namespace {

using streamld::store::append_request;
using streamld::store::offset_t;
using streamld::store::start_kind;
using streamld::tests::in_time;
using streamld::tests::life::journal_story;

boost::asio::awaitable<void>
publish_to_each(streamld::store::tx_handle& transaction, int streams, int events) {
    for (int n = 0; n < streams * events; ++n) {
        const std::string name = "s" + std::to_string(n % streams);
        co_await transaction.publish_tx(name, "0");
    }
}

boost::asio::awaitable<void> publish_with_temporary_trigger(streamld::store::tx_handle& transaction
) {
    const std::string create = R"(
        CREATE TEMP TRIGGER audit AFTER INSERT ON streamld_event WHEN NEW.payload = '0'
        BEGIN INSERT INTO streamld_publish (stream, payload) VALUES ('audit', '1'); END)";
    const std::string flush = "SELECT 1";
    const std::vector<streamld::store::tx_handle::sql_value> none;
    co_await transaction.execute(create, none);
    for (int n = 0; n < 2; ++n) {
        co_await transaction.publish_tx("audited", "0");
        co_await transaction.execute(flush, none);
    }
}

append_request once(const std::string& key, const std::string& payload) {
    append_request request("s0", streamld::store::new_event(payload));
    request.idempotency_key = key;
    return request;
}

/// Stream s0 has one merged and one staged event, so further small events are staged as well.
struct staged_file : streamld::tests::life_file {
    staged_file() {
        commit_to(4);
        commit_to(4);
        BOOST_TEST_REQUIRE(rows_in("streamld_staged") == 4);
    }

    void commit_to(int streams, int events = 1) {
        store.transact([=](auto& transaction) {
            return publish_to_each(transaction, streams, events);
        });
    }

    void publish_random(std::mt19937& random, int count) {
        for (; count > 0; --count) {
            auto request = once(std::to_string(random()), std::to_string(count));
            request.events[0].key = std::string(1, "abcdefgh"[random() % 8]);
            request.events[0].is_snapshot = random() % 7 == 0;
            if (random() % 4 == 0) request.content_type = "text/plain";
            if (random() % 4 == 0)
                attach_attributes(request, R"("id":"1")");
            else if (random() % 4 == 0)
                request.events.emplace_back("[]");
            store.append(request);
        }
    }

    void describe_at(std::ostream& out, offset_t at, const std::string& key) {
        auto& engine = store.engine();
        const auto page = store.read({"s0", at, at + 9, 4, 1000, key});
        out << "\n"
            << page.scanned << ' ' << store.locate("s0", start_kind::last, at, key).after << ' '
            << store.locate("s0", start_kind::snapshot, 0, key).after;
        for (const auto& event : page.events)
            out << ' ' << event.offset << event.payload << event.content_type << event.is_checked
                << store.locate("s0", start_kind::moment, event.created_at_ms).after;
        const auto latest = store.loop.await(engine.find_latest({"s0", 0, at}, in_time()));
        for (const auto offset : store.read({.stream = "s0", .offsets = latest.offsets}).offsets())
            out << ' ' << offset;
        for (const auto size : store.payload_sizes({"s0", at, at + 3}))
            out << ' ' << size;
    }

    /// The results of every kind of read.
    std::string describe() {
        std::ostringstream out;
        for (offset_t at = 0; at <= store.info("s0")->bounds.head; ++at)
            for (const char* key : {"", "a"})
                describe_at(out, at, key);
        for (const char* view : {"streamld_latest", "streamld_publish", "streamld_publish_once"})
            out << client.value(
                std::string("SELECT group_concat(line) FROM (SELECT quote(key) || quote(payload) "
                            "|| quote(content_type) AS line FROM ") +
                view + " ORDER BY 1)"
            );
        streamld::store::export_store(path, out);
        out << streamld::store::verify(path).idempotency_keys;
        BOOST_TEST(is_whole());
        return out.str();
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_staging, staged_file)

BOOST_DATA_TEST_CASE(
    merge_changes_no_read, boost::unit_test::data::make({"sql", "table", "memory"}), source
) {
    std::mt19937 random(34);
    publish_by_sql("s0");
    publish_random(random, 15);
    commit_to(4);
    publish_random(random, 15);
    BOOST_TEST(rows_in("streamld_staged WHERE name = 's0'") > 15);
    const std::string staged = describe();

    if (source == std::string("table")) store.reopen();
    if (source == std::string("sql"))
        client.run("INSERT INTO streamld_merge VALUES ('s0')");
    else
        store.trim({.stream = "s0", .through = 1000, .dry_run = true});

    BOOST_TEST(rows_in("streamld_staged WHERE name = 's0'") == 0);
    BOOST_TEST(describe() == staged);
}

BOOST_AUTO_TEST_CASE(merge_ignores_copies_of_events_that_another_engine_has_merged) {
    streamld::tests::store_fixture other(path);
    publish_by_sql("s0");
    other.transact([](auto& transaction) { return publish_to_each(transaction, 4, 1); });
    client.run("UPDATE streamld_staged_event SET payload = '4'");

    store.trim({.stream = "s0", .through = 1000, .dry_run = true});

    BOOST_TEST(store.read_all("s0").events.back().payload == "4");
}

BOOST_AUTO_TEST_CASE(publish_survives_a_drain_of_its_stream_in_the_same_commit) {
    client.run("UPDATE streamld_staged_event SET created_at = created_at - 60");

    store.publish("s1", "3");

    BOOST_TEST(rows_in("streamld_event") == 9);
    BOOST_TEST(is_whole());
}

BOOST_AUTO_TEST_CASE(another_engine_finds_a_staged_idempotency_key) {
    store.append(once("k", "3"));

    const auto retry = streamld::tests::store_fixture(path).append(once("k", "3"));

    BOOST_TEST(retry.replayed);
    BOOST_TEST(retry.first == 3);
}

BOOST_AUTO_TEST_CASE(key_filter_hides_no_key_from_before_or_after_it_was_loaded) {
    for (int key = 0; key < 200; ++key)
        store.append(once(std::to_string(key), "3"));

    for (int key = 0; key < 200; ++key)
        BOOST_TEST(store.append(once(std::to_string(key), "3")).first == 3 + key);
}

BOOST_AUTO_TEST_CASE(key_filter_hides_no_key_that_plain_sql_has_used) {
    for (int key = 0; key < 20; ++key)
        store.append(once("before" + std::to_string(key), "3"));
    client.run("INSERT INTO streamld_publish_once (stream, idempotency_key, payload) "
               "VALUES ('s0', 'a', '3'), ('s0', 'b', '3')");

    BOOST_TEST(store.append(once("a", "3")).replayed);
    for (int key = 0; key < 20; ++key)
        store.append(once("after" + std::to_string(key), "3"));
    BOOST_TEST(store.append(once("b", "3")).replayed);
}

BOOST_AUTO_TEST_CASE(users_trigger_can_publish_to_a_stream_that_the_engine_also_writes) {
    client.run("CREATE TRIGGER echo AFTER INSERT ON streamld_event WHEN NEW.payload = '7' BEGIN "
               "INSERT INTO streamld_publish_once (stream, idempotency_key, payload) "
               "VALUES ('s0', 'echo', '3'); END");
    for (int key = 0; key < 20; ++key)
        store.append(once(std::to_string(key), "3"));

    store.publish("source", "7");

    BOOST_TEST(store.publish("s0", "4") == 24);
    BOOST_TEST(store.append(once("echo", "3")).first == 23);
    BOOST_TEST(is_whole());
}

BOOST_AUTO_TEST_CASE(staged_idempotency_key_refuses_another_event) {
    store.append(once("k", "3"));

    BOOST_TEST(streamld::tests::fails_with(streamld::store::errc::idempotency_conflict, [&] {
        store.append(once("k", "4"));
    }));
}

BOOST_AUTO_TEST_CASE(plain_sql_finds_a_staged_key_and_continues_after_staged_events) {
    store.append(once("k", "3"));
    client.run("PRAGMA trusted_schema = OFF");
    BOOST_TEST(client.value("SELECT sequence FROM streamld_publish_once") == "3");

    client.run("INSERT INTO streamld_publish_once (stream, idempotency_key, payload) VALUES ('s0', "
               "'k', '3'), ('s1', 'k', '3')");

    BOOST_TEST(store.publish("s0", "4") == 4);
    BOOST_TEST(store.publish("s1", "4") == 4);
    BOOST_TEST(is_whole());
}

BOOST_AUTO_TEST_CASE(stream_that_reuses_an_id_does_not_inherit_staged_events) {
    const std::string id = id_of("s0");
    delete_by_sql("s0");
    wait_for_free_ids();

    store.publish("new", "1");

    BOOST_TEST(id_of("new") == id);
    BOOST_TEST(store.read_all("new").events.size() == 1U);
    BOOST_TEST(is_whole());
}

BOOST_AUTO_TEST_CASE(idle_engine_merges_the_rows_that_an_earlier_run_left) {
    store.close();
    client.run("UPDATE streamld_staged_event SET created_at = created_at - 60");

    store.open();

    store.loop.until([&] { return rows_in("streamld_staged_event") == 0; });
    BOOST_TEST(rows_in("streamld_event") == 8);
}

BOOST_AUTO_TEST_CASE(stream_has_a_bounded_number_of_staged_events) {
    for (int round = 0; round < 30; ++round) {
        commit_to(4, 10);
        BOOST_TEST(
            rows_in("streamld_staged WHERE name = 's0'") <=
            streamld::store::sqlite::staged_stream_events_max
        );
    }
    BOOST_TEST(store.read_all("s3").events.size() == 302U);
}

BOOST_AUTO_TEST_CASE(temporary_trigger_can_publish_between_two_flushes) {
    store.transact([](auto& transaction) { return publish_with_temporary_trigger(transaction); });

    BOOST_TEST(store.read_all("audit").events.size() == 2U);
    BOOST_TEST(is_whole());
}

BOOST_AUTO_TEST_CASE(links_of_the_journal_give_the_same_entries_as_a_scan) {
    const auto publish_mix = [&](int count) {
        client.run(
            "WITH RECURSIVE c (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM c LIMIT " +
            std::to_string(count) +
            ") INSERT INTO streamld_publish (stream, payload) SELECT iif(n % 20, 'other', 'u.' || "
            "substr('aaabc', 1 + n / 20 % 5, 1)), '1' FROM c"
        );
    };
    publish_mix(6000);
    delete_by_sql("u.b");
    publish_mix(14000);
    store.close_stream("u.c");
    store.trim("u.a", 150);
    publish_by_sql("rare");
    std::string expected;
    std::istringstream all(journal_story(store));
    for (std::string word; all >> word;)
        if (word.starts_with("u.")) expected += word + " ";

    for (const std::size_t entries_max : {60, 300, 512, 5000})
        BOOST_TEST(journal_story(store, {0, "u.", entries_max}) == expected);
    BOOST_TEST(journal_story(store, {0, "rare"}) == "rare1 ");
}

BOOST_AUTO_TEST_SUITE_END()
