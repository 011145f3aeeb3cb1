// The batch operations with which a gateway applies retention rules.

#include "store/backend/retention_store.hpp"

#include "contract/life_verbs.hpp"
#include "store/capture/operations.hpp"
#include "support/plain_postgres.hpp"
#include "support/plain_sqlite.hpp"

BOOST_AUTO_TEST_SUITE(contract_retention_store)

using streamld::store::is_postgres_url;
using streamld::store::lock_policy;
using streamld::store::offset_t;
using streamld::store::pattern_consumer;
using streamld::store::retention_action;
using streamld::store::ruled_stream;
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

std::vector<streamld::store::retention_state>
inspect(store_fixture& store, const std::vector<ruled_stream>& streams) {
    return store.loop.await(store.engine().inspect(streams, 1, in_time()));
}

void save_position(store_fixture& store, const pattern_consumer& consumer) {
    BOOST_TEST(store.loop.await(store.engine().save_pattern_consumer(consumer, "", in_time())));
}

/// Returns `pattern/consumer=position` for each consumer, and `|` after each page.
std::string consumer_pages(
    store_fixture& store, const std::vector<std::string>& names, std::size_t limit = 99
) {
    std::string text;
    for (pattern_consumer after;;) {
        const auto page =
            store.loop.await(store.engine().pattern_consumers_of(names, after, limit, in_time()));
        if (page.empty()) return text;
        for (const pattern_consumer& each : page)
            text += each.pattern + '/' + each.consumer + '=' + each.position + ' ';
        text += '|';
        after = page.back();
    }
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
    std::vector<ruled_stream> wanted{{"missing", {}}};
    for (std::int64_t cutoff = 1; cutoff <= 22; ++cutoff)
        wanted.push_back({"a", {.age = 100 - cutoff}});

    const auto states = store.loop.await(store.engine().inspect(wanted, 100'005, in_time()));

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
    const std::vector<ruled_stream> wanted{
        {"a", rule}, {"a", rule, 0, 4}, {"a", rule, 4, 4}, {"a", rule, 7, 100}};

    const auto states = store.loop.await(store.engine().inspect(wanted, 100'000, in_time()));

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

    const auto results =
        store.loop.await(store.engine().apply(batch, lock_policy::skip, in_time()));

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
    auto& batches = opened.fixture.engine();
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

BOOST_DATA_TEST_CASE(only_postgres_passes_on_the_reports_of_its_leaders, engines(), tried) {
    using texts = std::vector<std::string>;
    contract_store opened(tried);
    auto& retention = opened.fixture.engine();
    const auto reports_after = [&](const char* owner, int milliseconds, const char* report) {
        const std::chrono::milliseconds duration(milliseconds);
        opened.fixture.loop.await(
            retention.claim_leadership({"g", owner, duration, report}, in_time())
        );
        return opened.fixture.loop.await(retention.leader_reports(in_time()));
    };
    if (!is_postgres_url(opened.storage->url())) {
        BOOST_TEST(reports_after("a", 9000, "first").empty());
        return;
    }
    const auto expiry = std::chrono::steady_clock::now() + std::chrono::seconds(8);
    const texts first = reports_after("a", 9000, "first");
    const texts renewed = reports_after("a", 9000, "two  words \u00e9");
    const texts refused = reports_after("b", 9000, "other");
    if (std::chrono::steady_clock::now() < expiry) {
        BOOST_TEST(first == texts{"first"});
        BOOST_TEST(renewed == texts{"two  words \u00e9"});
        BOOST_TEST(refused == renewed);
    }
    opened.fixture.loop.until([&] { return reports_after("a", 0, "released").empty(); });
}

BOOST_DATA_TEST_CASE(protected_streams_are_listed_once_in_byte_order, engines(), tried) {
    contract_store opened(tried);
    store_fixture& store = opened.fixture;
    auto& retention = store.engine();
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

    const auto lists = store.loop.await(store.engine().read_lifetimes(ranges, in_time()));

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

CONTRACT_CASE(inspect_names_the_slowest_consumer_even_if_the_rule_has_no_guard) {
    for (const char* stream : {"a", "unread"})
        store.publish_many(stream, 5);
    store.save_offset("a", "ahead", 4);
    store.save_offset("a", "slow \u00e9", 2);
    store.save_offset("a", "zealous", 5);
    const std::vector<ruled_stream> wanted{{"a", {.guard_consumers = false}}, {"unread", {}}};

    const auto states = inspect(store, wanted);

    BOOST_TEST(states.at(0).handled_through == 2);
    BOOST_TEST(states.at(0).slowest_consumer == "slow \u00e9");
    BOOST_TEST(states.at(1).handled_through == streamld::store::offset_max);
    BOOST_TEST(states.at(1).slowest_consumer == "");
    BOOST_TEST(!states.at(1).has_pattern_consumers);
    save_position(store, {"other.*", "c", "0"});
    BOOST_TEST(inspect(store, wanted).at(1).has_pattern_consumers);
}

CONTRACT_CASE(pattern_consumers_are_found_by_the_text_before_the_first_wildcard) {
    for (const char* pattern : {"A*", "a%*", "a.*", "a.*.x", "a.1*", "a.12*", "a_*", "é*", "éa*"})
        save_position(store, {pattern, "c", "0"});

    BOOST_TEST(consumer_pages(store, {"a.1"}) == "a.*/c=0 a.*.x/c=0 a.1*/c=0 |");
    BOOST_TEST(consumer_pages(store, {"a.2", "a.3", "éb"}) == "a.*/c=0 a.*.x/c=0 é*/c=0 |");
    BOOST_TEST(consumer_pages(store, {"a", "z", "è"}) == "");
    save_position(store, {"*.x", "c", "0"});
    BOOST_TEST(consumer_pages(store, {"z"}) == "*.x/c=0 |");
    BOOST_TEST(consumer_pages(store, {}) == "");
}

CONTRACT_CASE(pages_of_pattern_consumers_are_in_byte_order_and_count_only_matches) {
    for (const char* pattern : {"c*", "b*", "a*"})
        for (const char* consumer : {"é", "x", "Y"})
            save_position(store, {pattern, consumer, "p"});

    BOOST_TEST(
        consumer_pages(store, {"a", "c"}, 2) == "a*/Y=p a*/x=p |a*/é=p c*/Y=p |c*/x=p c*/é=p |"
    );
}

BOOST_DATA_TEST_CASE(inspect_reports_a_captured_stream_while_its_capture_exists, engines(), tried) {
    contract_store opened(tried);
    store_fixture& store = opened.fixture;
    const std::string url = opened.storage->url();
    constexpr const char* tables =
        "CREATE TABLE one (id integer PRIMARY KEY); INSERT INTO one VALUES (1);"
        "CREATE TABLE many (id integer PRIMARY KEY, tenant text NOT NULL);"
        "INSERT INTO many VALUES (1, 'x')";
    run_plain_sql(url, tables, tables);
    streamld::store::install_capture(url, {.table = "one", .selection = "*"});
    streamld::store::install_capture(url, {"many", "many.{tenant}", "*"});
    for (const char* stream : {"one.x", "many"})
        store.publish(stream, "1");
    const auto captured_under = [&](const streamld::store::retention_rule& rule) {
        std::vector<ruled_stream> wanted;
        for (const char* stream : {"many", "many.x", "one", "one.x"})
            wanted.push_back({stream, rule});
        std::string names;
        for (const auto& state : inspect(store, wanted))
            if (state.is_captured) names += state.info.stream + ' ';
        return names;
    };

    BOOST_TEST(captured_under({.count = 0}) == "many.x one ");
    BOOST_TEST(captured_under({.expire_after = 60}) == "many.x one ");
    streamld::store::remove_capture(url, {.table = "one"});
    BOOST_TEST(captured_under({.count = 0}) == "many.x ");
}

BOOST_DATA_TEST_CASE(a_rule_waits_for_consumers_by_default_in_cpp_and_in_sql, engines(), tried) {
    contract_store opened(tried);
    set_rule(opened.fixture, {.scope = {"cpp"}, .count = 1});
    run_plain_sql(
        opened.storage->url(),
        "SELECT streamld.set_retention('omitted', count => 1),"
        " streamld.set_retention('null', count => 1, guard_consumers => NULL),"
        " streamld.set_retention('off', count => 1, guard_consumers => false)",
        "INSERT INTO streamld_retention (stream, count) VALUES ('omitted', 1);"
        "INSERT INTO streamld_retention (stream, count, guard_consumers) "
        "VALUES ('null', 1, NULL), ('off', 1, 0);"
        "UPDATE streamld_retention SET count = 2"
    );

    const auto rules = streamld::tests::life::rules(opened.fixture, false);

    BOOST_TEST(rules.size() == 4U);
    for (const auto& rule : rules)
        BOOST_TEST(rule.guard_consumers == (rule.scope.name != "off"), rule.scope.name);
}

BOOST_AUTO_TEST_SUITE_END()
