// The batch operations with which a gateway applies retention rules.

#include "store/retention_store.hpp"

#include "contract/life_verbs.hpp"
#include "support/plain_postgres.hpp"
#include "support/plain_sqlite.hpp"

BOOST_AUTO_TEST_SUITE(contract_retention_store)

using streamld::store::is_postgres_url;
using streamld::store::lock_policy;
using streamld::store::offset_t;
using streamld::store::retention_action;
using streamld::store::retention_store_of;
using streamld::tests::contract_store;
using streamld::tests::engines;
using streamld::tests::in_time;
using streamld::tests::plain_postgres;
using streamld::tests::plain_sqlite;
using streamld::tests::store_fixture;
using streamld::tests::life::keeping;
using streamld::tests::life::set_rule;

namespace {

retention_action action_on(store_fixture& store, const std::string& stream, offset_t through = 0) {
    store.publish_many(stream, 3);
    retention_action action;
    action.expected = store.info(stream).value();
    if (through > 0) action.trim = {.stream = stream, .through = through, .guard_consumers = true};
    return action;
}

void run_plain_sql(const std::string& url, const char* postgres, const char* sqlite) {
    if (is_postgres_url(url))
        plain_postgres(url).run(postgres);
    else
        plain_sqlite(streamld::store::sqlite_path(url)).run(sqlite);
}

} // namespace

BOOST_DATA_TEST_CASE(inspect_finds_the_events_that_exceed_each_age, engines(), tried) {
    contract_store opened(tried);
    store_fixture& store = opened.fixture;
    store.publish_many("a", 20);
    store.trim("a", 3);
    set_rule(store, keeping(7, "a"));
    run_plain_sql(
        opened.storage->url(),
        "UPDATE streamld.event SET created_at = sequence, millisecond = 5 WHERE sequence > 3",
        "UPDATE streamld_event SET created_at = id & 255, millisecond = 5"
    );
    std::vector<streamld::store::ruled_stream> wanted{{"missing", {}}};
    for (std::int64_t cutoff = 1; cutoff <= 22; ++cutoff)
        wanted.push_back({"a", {.age = 100 - cutoff}});

    const auto states =
        store.loop.await(retention_store_of(store.engine()).inspect(wanted, 100'005, in_time()));

    BOOST_TEST(!states.at(0).info.bounds.exists);
    for (offset_t cutoff = 1; cutoff <= 22; ++cutoff) {
        const auto& state = states.at(static_cast<std::size_t>(cutoff));
        BOOST_TEST(state.old_through == std::clamp<offset_t>(cutoff - 1, 3, 20));
        if (cutoff <= 20) BOOST_TEST(state.next_event_at == state.old_through * 1000 + 1005);
        BOOST_TEST((state.own_rule == keeping(7, "a")));
    }
}

BOOST_DATA_TEST_CASE(
    the_scan_for_old_events_stops_at_a_young_event_or_its_limit, engines(), tried
) {
    contract_store opened(tried);
    store_fixture& store = opened.fixture;
    store.publish_many("a", 20);
    run_plain_sql(
        opened.storage->url(),
        "UPDATE streamld.event SET created_at = CASE sequence WHEN 7 THEN 99 ELSE 1 END",
        "UPDATE streamld_event SET created_at = iif(id & 255 = 7, 99, 1)"
    );
    const streamld::store::retention_rule rule{.age = 10};
    const std::vector<streamld::store::ruled_stream> wanted{
        {"a", rule}, {"a", rule, 0, 4}, {"a", rule, 4, 4}, {"a", rule, 7, 100}};

    const auto states =
        store.loop.await(retention_store_of(store.engine()).inspect(wanted, 100'000, in_time()));

    BOOST_TEST(states.at(0).old_through == 6);
    BOOST_TEST(states.at(0).next_event_at / 1000 == 99);
    BOOST_TEST(states.at(1).old_through == 4);
    BOOST_TEST(states.at(1).next_event_at / 1000 == 1);
    BOOST_TEST(states.at(2).old_through == 6);
    BOOST_TEST(states.at(3).old_through == 20);
}

CONTRACT_CASE(a_batch_omits_only_the_changes_whose_conditions_fail) {
    std::vector<retention_action> batch;
    batch.push_back(action_on(store, "restored", 2));
    batch.back().expected.bounds.epoch = "0123456789abcdef";
    batch.push_back(action_on(store, "guarded", 2));
    batch.emplace_back(action_on(store, "needed")).deletes = true;
    batch.back().guards_deletion = true;
    batch.emplace_back(action_on(store, "revived")).deletes = true;
    batch.emplace_back(action_on(store, "active")).closes = true;
    batch.emplace_back(action_on(store, "silent", 2)).closes = true;
    batch.emplace_back(action_on(store, "expired")).deletes = true;
    for (const char* stream : {"guarded", "needed"})
        store.save_offset(stream, "worker", 1);
    for (const char* stream : {"revived", "active"})
        store.publish(stream, "4");

    const auto results = store.loop.await(
        retention_store_of(store.engine()).apply(batch, lock_policy::skip, in_time())
    );

    for (std::size_t i = 0; i < 5; ++i) {
        const auto bounds = store.info(batch[i].expected.stream).value().bounds;
        BOOST_TEST((bounds.horizon == 0 && !bounds.is_closed && results.at(i).removed_events == 0));
        BOOST_TEST(results.at(i).is_skipped == (i == 0));
    }
    BOOST_TEST((results.at(5).is_closed && results.at(5).horizon == 2));
    BOOST_TEST(store.info("silent").value().bounds.is_abandoned);
    BOOST_TEST(store.observer.end_of("silent").value() == 3);
    BOOST_TEST((results.at(6).is_deleted && results.at(6).removed_events == 3));
    BOOST_TEST(!store.info("expired").has_value());
}

BOOST_DATA_TEST_CASE(only_postgres_limits_a_group_to_one_leader, engines(), tried) {
    contract_store opened(tried);
    auto& batches = retention_store_of(opened.fixture.engine());
    const auto claim = [&](const char* group, const char* owner, int seconds) {
        return opened.fixture.loop.await(
            batches.claim_leadership({group, owner, std::chrono::seconds(seconds)}, in_time())
        );
    };
    const auto expiry = std::chrono::steady_clock::now() + std::chrono::seconds(8);
    BOOST_TEST(claim("g", "a", 9));
    const bool has_second_leader = claim("g", "b", 0);
    if (std::chrono::steady_clock::now() < expiry)
        BOOST_TEST(has_second_leader == !is_postgres_url(opened.storage->url()));
    BOOST_TEST(claim("other", "b", 9));
    BOOST_TEST(claim("g", "a", 0));
    BOOST_TEST(claim("g", "b", 9));
}

BOOST_DATA_TEST_CASE(protected_streams_are_listed_once_in_byte_order, engines(), tried) {
    contract_store opened(tried);
    store_fixture& store = opened.fixture;
    auto& retention = retention_store_of(store.engine());
    BOOST_TEST(store.loop.await(retention.protected_streams(in_time())).empty());

    store.publish("unprotected", "1");
    for (const char* stream : {"b", "é", "a:b%", "Z", "b"})
        store.loop.await(retention.protect(stream, in_time()));

    const std::vector<std::string> expected{"Z", "a:b%", "b", "é"};
    BOOST_TEST(store.loop.await(retention.protected_streams(in_time())) == expected);
}

BOOST_DATA_TEST_CASE(the_watcher_names_every_stream_of_a_large_transaction, engines(), tried) {
    contract_store opened(tried);
    store_fixture& store = opened.fixture;
    // The first poll names no streams, and only a poll reports these publishes.
    store.loop.until([&] {
        run_plain_sql(
            opened.storage->url(),
            "SET streamld.notify = off; SELECT streamld.publish('probe', '1')",
            "INSERT INTO streamld_publish (stream, payload) VALUES ('probe', '1')"
        );
        return store.observer.wait(std::chrono::seconds(2), [&] {
            return store.observer.grown_head("probe") > 0;
        });
    });

    run_plain_sql(
        opened.storage->url(),
        "SELECT count(streamld.publish('s' || i, '1')) FROM generate_series(1, 4200) AS i",
        "WITH RECURSIVE n (i) AS (SELECT 1 UNION ALL SELECT i + 1 FROM n WHERE i < 4200) "
        "INSERT INTO streamld_publish (stream, payload) SELECT 's' || i, '1' FROM n"
    );

    store.loop.until([&] { return store.observer.grown_head("s4200") == 1; });
    BOOST_TEST(store.observer.hints() >= 4200U);
}

BOOST_DATA_TEST_CASE(a_lifetime_ends_at_the_next_event_of_its_key, engines(), tried) {
    contract_store opened(tried);
    store_fixture& store = opened.fixture;
    auto tombstone = streamld::tests::one_event("a", "null");
    tombstone.events[0].key = "x";
    tombstone.content_type = streamld::store::tombstone_content_type;
    for (const char* key : {"x", "xy", "x"})
        store.publish_key("a", key, "1");
    store.publish("a", "1");
    store.append(tombstone);
    store.publish_many("b", 5);
    store.publish_key("b", "xy", "1");
    store.trim({.stream = "a", .through = 2, .keep_latest = true});
    const std::vector<streamld::store::lifetime_request> ranges{
        {"a", 0, 10}, {"missing", 0, 10}, {"a", 2, 2}, {"a", 5, 10}};

    const auto lists =
        store.loop.await(retention_store_of(store.engine()).read_lifetimes(ranges, in_time()));

    std::string found;
    for (const auto& list : lists) {
        for (const auto& event : list) {
            const bool is_current = event.replaced_by == streamld::store::offset_max;
            found += std::to_string(event.offset) + ">" +
                     (is_current ? "none" : std::to_string(event.replaced_by)) + " ";
        }
        found += "| ";
    }
    BOOST_TEST(found == "1>3 2>none 3>5 4>0 5>0 | | 3>5 4>0 | | ");
    const auto page = store.read({.stream = "a", .after = 2});
    BOOST_TEST(lists.at(2).at(0).created_at == page.events.at(0).created_at_ms);
}

BOOST_AUTO_TEST_SUITE_END()
