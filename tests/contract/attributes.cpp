// Attributes of a stream, and the call that changes them together with a publish and a rule.

#include "contract/life_verbs.hpp"

BOOST_AUTO_TEST_SUITE(contract_attributes)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::errc;
using streamld::store::stream_attributes;

CONTRACT_CASE(stream_is_made_with_events_attributes_and_a_rule) {
    auto request = noting(store, "a", {{"type", "text"}, {"other", ""}});
    request.append = last_event("a", "1");
    request.rule = keeping(5, "not looked at", true);

    const auto made = amend(store, request);

    BOOST_TEST(made.bounds.head == 1);
    BOOST_TEST(made.bounds.is_closed);
    const auto found = describe(store, "a", {"type", "absent"});
    BOOST_TEST(found.info.bounds.epoch == made.bounds.epoch);
    BOOST_CHECK(found.attributes == (stream_attributes{{"type", "text"}}));
    BOOST_CHECK(found.rule == keeping(5, "a"));
    BOOST_TEST(journal_story(store) == "a1 a:end ");
}

CONTRACT_CASE(attributes_that_are_not_named_stay) {
    amend(store, noting(store, "a", {{"x", "1"}, {"y", "1"}}));

    amend(store, noting(store, "a", {{"y", ""}}));
    store.reopen();

    BOOST_CHECK(
        describe(store, "a", {"x", "y"}).attributes == (stream_attributes{{"x", "1"}, {"y", ""}})
    );
}

CONTRACT_CASE(epoch_must_be_the_expected_one) {
    const auto making = noting(store, "a", {});
    amend(store, making);
    const auto changing = noting(store, "a", {});

    BOOST_TEST(fails_with(errc::precondition, [&] { amend(store, making); }));
    delete_stream(store, "a");
    BOOST_TEST(fails_with(errc::precondition, [&] { amend(store, changing); }));
    BOOST_TEST(!describe(store, "a").info.bounds.exists);
    amend(store, making);
    BOOST_TEST(fails_with(errc::precondition, [&] { amend(store, changing); }));
}

CONTRACT_CASE(refused_publish_leaves_no_attribute_and_no_rule) {
    store.publish("a", "1");
    auto request = noting(store, "a", {{"x", "1"}});
    request.rule = keeping(1, "a");
    request.append = one_event("a", "2");
    request.append.expected_head = 7;

    BOOST_TEST(fails_with(errc::precondition, [&] { amend(store, request); }));
    store.close_stream("a");
    request.append.expected_head.reset();
    BOOST_TEST(fails_with(errc::stream_closed, [&] { amend(store, request); }));

    BOOST_TEST(describe(store, "a", {"x"}).attributes.empty());
    BOOST_TEST(!describe(store, "a").rule.has_value());
}

BOOST_AUTO_TEST_SUITE_END()
