// The store keeps rules of retention, and measures payloads for them.

#include "contract/life_verbs.hpp"

BOOST_AUTO_TEST_SUITE(contract_rules)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::errc;
using streamld::store::offset_t;
using streamld::store::retention_rule;

CONTRACT_CASE(rule_is_kept_whole_and_replaced_whole) {
    const retention_rule full{{"a", false}, 0, 2, 3, 4, streamld::store::offset_max, true};
    set_rule(store, full);
    store.reopen();
    BOOST_CHECK(rules(store, false) == std::vector{full});

    set_rule(store, keeping(7, "a"));

    BOOST_CHECK(rules(store, false) == std::vector{keeping(7, "a")});
    BOOST_TEST(!store.info("a").has_value());
}

CONTRACT_CASE(rules_are_listed_in_byte_order_from_a_name_on) {
    for (const char* name : {"b", "", "a", "B"})
        set_rule(store, keeping(1, name, true));

    BOOST_CHECK(
        rules(store, true, "", 2) == (std::vector{keeping(1, "", true), keeping(1, "B", true)})
    );
    BOOST_CHECK(rules(store, true, "b") == std::vector{keeping(1, "b", true)});
}

CONTRACT_CASE(stream_and_prefix_of_one_name_are_removed_apart) {
    set_rule(store, keeping(1, "a"));
    set_rule(store, keeping(2, "a", true));

    for (int time = 0; time < 2; ++time)
        store.loop.await(store.engine().remove_rule({"a", false}, in_time()));

    BOOST_TEST(rules(store, false).empty());
    BOOST_TEST(rules(store, true).size() == 1U);
}

CONTRACT_CASE(wrong_rule_is_refused) {
    BOOST_TEST(fails_with(errc::invalid_payload, [&] { set_rule(store, keeping(-1, "a")); }));
    BOOST_TEST(fails_with(errc::invalid_name, [&] { set_rule(store, keeping(1, "")); }));
}

CONTRACT_CASE(sizes_are_the_bytes_of_the_payloads_that_are_kept) {
    for (const char* payload : {"1", "22", "\"\u00e9\""})
        store.publish("a", payload);
    store.publish("a", '"' + std::string(50'000, 'x') + '"');
    store.trim("a", 1);
    const auto sizes = [&](const char* stream, offset_t after, offset_t through) {
        return store.payload_sizes({stream, after, through});
    };

    BOOST_TEST(sizes("a", 0, 99) == (std::vector<std::uint32_t>{2, 4, 50'002}));
    BOOST_TEST(sizes("a", 2, 3) == std::vector<std::uint32_t>{4});
    BOOST_TEST(sizes("none", 0, 9).empty());
}

BOOST_AUTO_TEST_SUITE_END()
