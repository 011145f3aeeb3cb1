// Keys that expire, leases and abandoned streams. The tests move expiry times instead of waiting.

#include "contract/life_verbs.hpp"
#include "store/common/copy_marks.hpp"
#include "store/common/expiry_batch.hpp"

namespace {

using streamld::tests::in_time;
using streamld::tests::store_fixture;

constexpr std::chrono::hours long_ttl{1};

streamld::store::append_request leased_key(const std::string& key, std::int64_t owner = 1) {
    auto request = streamld::tests::one_event("a", "1");
    request.events[0].key = key;
    request.ttl = long_ttl;
    request.lease_owner = owner;
    return request;
}

void release_lease(store_fixture& store, const std::string& key, std::int64_t owner = 1) {
    store.loop.await(store.engine().renew_leases({{"a", key, owner}}, in_time()));
}

streamld::store::expiry_outcome run_expiry(store_fixture& store, std::size_t limit = 100) {
    return store.loop.await(store.engine().expire_due({limit}, in_time()));
}

} // namespace

BOOST_AUTO_TEST_SUITE(contract_expiry)

CONTRACT_CASE(a_key_gets_one_tombstone_when_it_is_due) {
    store.append(leased_key("x"));
    store.append(leased_key("y"));
    BOOST_TEST(run_expiry(store).processed == 0U);
    release_lease(store, "x");
    store.reopen();

    BOOST_TEST(run_expiry(store).expired_keys == 1U);
    BOOST_TEST(run_expiry(store).processed == 0U);

    const auto events = store.read_all("a", 2).events;
    BOOST_TEST_REQUIRE(events.size() == 1U);
    BOOST_TEST(events[0].key.value_or("") == "x");
    BOOST_TEST(events[0].content_type == streamld::store::tombstone_content_type);
    BOOST_TEST(store.observer.commits().back().first == 3);
}

CONTRACT_CASE(a_batch_expires_each_key_once_within_the_limit) {
    auto batch = leased_key("x");
    for (const char* key : {"y", "x", "z"})
        batch.events.emplace_back("2", key);
    store.append(batch);
    for (const char* key : {"x", "y", "z"})
        release_lease(store, key);

    BOOST_TEST(run_expiry(store, 2).expired_keys == 2U);
    BOOST_TEST(run_expiry(store, 2).expired_keys == 1U);
}

CONTRACT_CASE(only_the_last_publisher_owns_a_key) {
    auto first = leased_key("x", 1);
    first.idempotency_key = "t";
    store.append(first);
    store.append(leased_key("x", 2));
    BOOST_TEST(store.append(first).replayed);

    release_lease(store, "x", 1);
    BOOST_TEST(run_expiry(store).processed == 0U);
    release_lease(store, "x", 2);
    BOOST_TEST(run_expiry(store).expired_keys == 1U);
}

CONTRACT_CASE(a_newer_event_cancels_an_expiry_but_a_trim_does_not) {
    for (const char* key : {"x", "y", "z"})
        store.append(leased_key(key));
    store.trim("a", store.publish_key("a", "x", "2"));
    store.publish_key("a", "y", "2");
    for (const char* key : {"x", "y", "z"})
        release_lease(store, key);

    const auto outcome = run_expiry(store);

    BOOST_TEST(outcome.processed == 2U); // The trim has deleted the expiry of x.
    BOOST_TEST(outcome.expired_keys == 1U);
    BOOST_TEST(store.read_all("a", 5).events.at(0).key.value_or("") == "z");
}

CONTRACT_CASE(compaction_does_not_revive_a_cancelled_expiry) {
    for (const char* key : {"x", "y", "z"}) {
        store.append(leased_key(key));
        release_lease(store, key);
    }
    store.publish_key("a", "x", "2");
    auto tombstone = streamld::tests::one_event("a", "null");
    tombstone.events[0].key = "y";
    tombstone.content_type = streamld::store::tombstone_content_type;
    store.append(tombstone);

    store.trim({.stream = "a", .through = 5, .keep_latest = true, .tombstone_age = 0});
    store.trim("a", 4);

    BOOST_TEST(run_expiry(store).processed == 1U);
    BOOST_TEST(store.read_all("a", 5).events.at(0).key.value_or("") == "z");
}

CONTRACT_CASE(a_very_large_trim_does_not_revive_a_cancelled_expiry) {
    for (const char* key : {"x", "y"}) {
        store.append(leased_key(key));
        release_lease(store, key);
    }
    store.publish_key("a", "x", "2");
    auto filler = streamld::tests::one_event("a", "1");
    filler.events.resize(streamld::store::trim_scan_events_max / 10, filler.events.front());
    for (int batch = 0; batch < 10; ++batch)
        store.append(filler);

    store.trim("a", streamld::store::offset_max);

    BOOST_TEST(run_expiry(store).processed == 1U);
}

CONTRACT_CASE(nothing_expires_in_a_recreated_or_closed_stream) {
    store.append(leased_key("x"));
    release_lease(store, "x");
    store.loop.await(store.engine().delete_stream({"a"}, in_time()));
    store.append(leased_key("y"));
    BOOST_TEST(run_expiry(store).expired_keys == 0U);

    release_lease(store, "y");
    store.loop.await(store.engine().lease_stream({"a", {}, 1}, in_time()));
    store.close_stream("a");
    BOOST_TEST(run_expiry(store).processed == 2U);
    BOOST_TEST(store.read_all("a").bounds.head == 2);
    BOOST_TEST(!store.read_all("a").bounds.is_abandoned);
}

CONTRACT_CASE(an_expired_stream_is_abandoned_in_every_kind_of_read) {
    for (const std::int64_t owner : {1, 2})
        store.loop.await(store.engine().lease_stream({"a", {}, owner, long_ttl}, in_time()));
    store.publish("a", "1");
    store.close_stream("b");
    release_lease(store, "", 1);
    BOOST_TEST(run_expiry(store).processed == 0U);
    release_lease(store, "", 2);
    store.loop.await(store.engine().renew_leases({{"a", {}, 1, long_ttl}}, in_time()));
    BOOST_TEST(run_expiry(store).processed == 0U);
    release_lease(store, "", 2);

    BOOST_TEST(run_expiry(store).closed_streams == 1U);

    BOOST_TEST(store.observer.end_of("a").value_or(0) == 1);
    BOOST_TEST(store.read_all("a").bounds.is_closed);
    BOOST_TEST(store.read_all("a").bounds.is_abandoned);
    const auto pages = store.loop.await(store.engine().read_many({{"a"}, {"b"}}, 1000, in_time()));
    BOOST_TEST(pages.at(0).bounds.is_abandoned);
    BOOST_TEST(!pages.at(1).bounds.is_abandoned);
    const auto journal = store.loop.await(store.engine().read_journal({}, in_time()));
    BOOST_TEST(!journal.entries.at(1).is_abandoned);
    BOOST_TEST(journal.entries.at(2).is_abandoned);
    BOOST_TEST(store.loop.await(store.engine().create("a", in_time())).info.bounds.is_abandoned);
    BOOST_TEST(store.trim("a", 1).info.bounds.is_abandoned);
    BOOST_TEST(store.loop.await(store.engine().delete_stream({"a"}, in_time())).bounds.is_abandoned
    );
}

CONTRACT_CASE(only_an_unchanged_local_stream_can_be_abandoned) {
    const auto abandon = [&](const streamld::store::stream_info& expected) {
        const std::vector<streamld::store::retention_action> single(
            1, {.expected = expected, .closes = true}
        );
        const auto locks = streamld::store::lock_policy::wait;
        return store.loop.await(store.engine().apply(single, locks, in_time())).front().is_closed;
    };
    store.publish("a", "1");
    auto seen = store.locate("a", streamld::store::start_kind::live).info;
    store.publish("a", "2");
    BOOST_TEST(!abandon(seen));
    ++seen.bounds.head;
    BOOST_TEST(abandon(seen));
    BOOST_TEST(!abandon(seen));
    BOOST_TEST(!abandon({"missing"}));

    streamld::store::amend_request copy;
    copy.append.stream = "copy";
    copy.attributes[streamld::store::mirrored_attribute] = "true";
    BOOST_TEST(!abandon(store.loop.await(store.engine().amend(copy, in_time()))));
}

CONTRACT_CASE(large_payloads_replace_their_tombstones_in_batches_of_bounded_size) {
    const std::string payload =
        '"' + std::string(streamld::store::expiry_batch_bytes / 2, 'x') + '"';
    auto batch = leased_key("x", 0);
    batch.ttl = std::chrono::milliseconds(1);
    for (const char* key : {"y", "z"})
        batch.events.emplace_back("2", key);
    for (auto& event : batch.events)
        event.on_expiry = std::make_shared<const std::string>(payload);
    store.append(batch);

    streamld::store::expiry_outcome first;
    while (first.processed == 0)
        first = run_expiry(store);
    const auto second = run_expiry(store);

    BOOST_TEST((first.expired_keys == 2U && first.has_more));
    BOOST_TEST((second.expired_keys == 1U && !second.has_more));
    const auto last = store.read_all("a", 5).events.at(0);
    BOOST_TEST((last.payload == payload && last.content_type == "application/json"));
}

CONTRACT_CASE(an_event_without_a_key_cannot_expire) {
    auto request = leased_key("x");
    request.events.emplace_back("2");
    BOOST_TEST(streamld::tests::fails_with(streamld::store::errc::invalid_payload, [&] {
        store.append(request);
    }));
}

BOOST_AUTO_TEST_SUITE_END()
