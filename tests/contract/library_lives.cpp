// Deletions, rules and the newest event of each key through store.hpp.

#include "contract/life_verbs.hpp"
#include "store/store.hpp"

BOOST_AUTO_TEST_SUITE(contract_library_lives)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::errc;
using streamld::store::event_store;

using boost::asio::awaitable;

constexpr std::chrono::seconds long_enough{20};

static void with_store(const engine_under_test& tried, awaitable<void> (*story)(event_store&)) {
    const auto storage = tried.make_storage();
    run_loop loop;
    const auto store = event_store::open(storage->url());
    loop.await(story(*store));
    loop.await(store->close());
}

static awaitable<void> delete_under_a_subscription(event_store& store) {
    auto stream = store.stream_named("a");
    co_await stream.publish("1");
    auto before = co_await stream.subscribe(std::nullopt);
    co_await stream.remove(1);
    auto behind = co_await stream.subscribe(std::nullopt);
    co_await stream.publish("2");

    const auto events = co_await behind.next(long_enough);
    BOOST_TEST(events.at(0).offset == 2);
    try {
        co_await before.next(long_enough);
        BOOST_ERROR("the subscription went on");
    } catch (const streamld::store::error& fault) {
        BOOST_CHECK(fault.which() == errc::invalid_cursor);
    }
}

BOOST_DATA_TEST_CASE(deletion_ends_a_subscription_and_a_new_one_goes_on, engines(), tried) {
    with_store(tried, delete_under_a_subscription);
}

static awaitable<void> search_a_deleted_stream(event_store& store) {
    auto stream = store.stream_named("a");
    const auto of_missing = co_await stream.first_since(0);
    BOOST_TEST(of_missing == 1);
    co_await stream.publish("1");
    co_await stream.publish("2");
    const auto of_existing = co_await stream.first_since(0);
    BOOST_TEST(of_existing == 1);

    co_await stream.remove(2);

    const auto of_deleted = co_await stream.first_since(0);
    BOOST_TEST(of_deleted == 3);
}

BOOST_DATA_TEST_CASE(first_event_since_a_time_follows_a_deletion, engines(), tried) {
    with_store(tried, search_a_deleted_stream);
}

static awaitable<void> follow_from_latest(event_store& store) {
    auto stream = store.stream_named("a");
    streamld::store::append_request batch;
    for (int at = 0; at < 600; ++at)
        batch.events.emplace_back("1", std::to_string(at % 300));
    co_await stream.append(std::move(batch));
    co_await stream.delete_key("0");
    co_await stream.publish("602");
    auto reader = co_await stream.subscribe_latest();
    co_await stream.publish("603");
    co_await stream.trim_to(301);

    std::vector<streamld::store::stream_event> state;
    while (!reader.has_all_keys()) {
        const auto more = co_await reader.next(long_enough);
        state.insert(state.end(), more.begin(), more.end());
    }
    const auto live = co_await reader.next(long_enough);

    BOOST_TEST_REQUIRE(state.size() == 300U);
    BOOST_TEST(state.front().offset == 302);
    BOOST_TEST(state.back().content_type == streamld::store::tombstone_content_type);
    BOOST_TEST(live.at(0).offset == 603);
}

BOOST_DATA_TEST_CASE(subscription_gives_each_key_and_then_what_follows, engines(), tried) {
    with_store(tried, follow_from_latest);
}

static awaitable<void> set_and_remove_a_rule(event_store& store) {
    const auto rule = keeping(3, "logs.", true);
    co_await store.set_rule(rule);
    const auto with = co_await store.rules(true, "", 9);
    co_await store.remove_rule(rule.scope);
    const auto without = co_await store.rules(true, "", 9);

    BOOST_CHECK(with.at(0) == rule);
    BOOST_TEST(without.empty());
}

BOOST_DATA_TEST_CASE(rule_is_set_listed_and_removed, engines(), tried) {
    with_store(tried, set_and_remove_a_rule);
}

BOOST_AUTO_TEST_SUITE_END()
