// The operations that conflation, the consumers of patterns and streaming publishes rely on.

#include "contract/life_verbs.hpp"
#include "store/common/fingerprint.hpp"

using streamld::tests::in_time;

BOOST_AUTO_TEST_SUITE(contract_view_support)

CONTRACT_CASE(a_pattern_consumer_changes_only_from_the_expected_position) {
    const auto save = [&](const char* consumer, const char* position, const char* expected) {
        return store.loop.await(
            store.engine().save_pattern_consumer({"a.*", consumer, position}, expected, in_time())
        );
    };
    const auto list = [&](const char* pattern, const char* from) {
        std::string text;
        for (const auto& saved :
             store.loop.await(store.engine().pattern_consumers(pattern, from, 2, in_time())))
            text += saved.consumer + saved.position;
        return text;
    };
    for (const char* consumer : {"z", "y", "x"})
        BOOST_TEST(save(consumer, "1", ""));

    BOOST_TEST(!save("x", "2", ""));
    BOOST_TEST(!save("x", "", "2"));
    BOOST_TEST(save("x", "2", "1"));
    BOOST_TEST(list("a.*", "") == "x2y1");
    BOOST_TEST(save("y", "", "1"));
    BOOST_TEST(list("a.*", "y") == "z1");
    BOOST_TEST(list("b.*", "").empty());
}

CONTRACT_CASE(events_without_a_key_can_count_as_one_key) {
    store.publish_many("a", 2);
    store.publish_key("a", "x", "3");
    store.publish("a", "4");
    const streamld::store::latest_request request{
        .stream = "a", .through = 3, .includes_keyless = true};

    const auto found = store.loop.await(store.engine().find_latest(request, in_time()));

    BOOST_TEST(found.offsets == (std::vector<streamld::store::offset_t>{2, 3}));
}

CONTRACT_CASE(a_publish_is_found_by_its_idempotency_key_even_after_a_trim) {
    const auto find = [&](const char* stream, const char* key) {
        return store.loop.await(store.engine().find_publish(stream, key, in_time()));
    };
    auto request = streamld::tests::one_event("a", "1");
    request.events.emplace_back("2");
    request.idempotency_key = "t";
    store.trim("a", store.append(request).last);

    const auto found = find("a", "t").value_or(streamld::store::recorded_publish());

    BOOST_TEST(found.first == 1);
    BOOST_TEST(found.last == 2);
    BOOST_TEST(found.fingerprint == streamld::store::fingerprint_of(request));
    BOOST_TEST(!find("a", "u").has_value());
    BOOST_TEST(!find("b", "t").has_value());
}

BOOST_AUTO_TEST_SUITE_END()
