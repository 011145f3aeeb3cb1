#include "auth/policy.hpp"

#include <boost/test/unit_test.hpp>

using streamld::auth::decide;
using streamld::auth::decision;
using streamld::auth::grant;
using streamld::auth::may_monitor_consumer;
using streamld::auth::may_see_totals;
using streamld::auth::may_use_consumer;
using streamld::auth::right;

BOOST_TEST_DONT_PRINT_LOG_VALUE(decision)

BOOST_AUTO_TEST_SUITE(auth_policy)

BOOST_AUTO_TEST_CASE(public_things_need_no_token) {
    BOOST_TEST((decide(nullptr, right::public_, "") == decision::allowed));
}

BOOST_AUTO_TEST_CASE(everything_else_needs_one) {
    for (const right needed : {right::publish, right::subscribe, right::admin})
        BOOST_TEST((decide(nullptr, needed, "orders") == decision::unauthorized));
}

BOOST_AUTO_TEST_CASE(each_right_has_its_own_streams) {
    grant shown;
    auto& part = shown.parts.emplace_back();
    part.publish = {"orders.*"};
    part.subscribe = {"news", "prices"};

    BOOST_TEST((decide(&shown, right::publish, "orders.eu") == decision::allowed));
    BOOST_TEST((decide(&shown, right::publish, "news") == decision::forbidden));
    BOOST_TEST((decide(&shown, right::subscribe, "prices") == decision::allowed));
    BOOST_TEST((decide(&shown, right::subscribe, "orders.eu") == decision::forbidden));
}

BOOST_AUTO_TEST_CASE(an_admin_is_one_where_it_may_publish) {
    grant shown;
    auto& part = shown.parts.emplace_back();
    part.publish = {"orders.*"};
    part.subscribe = {"*"};
    BOOST_TEST((decide(&shown, right::admin, "orders.eu") == decision::forbidden));

    part.is_admin = true;

    BOOST_TEST((decide(&shown, right::admin, "orders.eu") == decision::allowed));
    BOOST_TEST((decide(&shown, right::admin, "news") == decision::forbidden));
}

BOOST_AUTO_TEST_CASE(without_a_stream_any_stream_will_do) {
    grant shown;
    auto& part = shown.parts.emplace_back();
    part.subscribe = {"news"};

    BOOST_TEST((decide(&shown, right::subscribe, "") == decision::allowed));
    BOOST_TEST((decide(&shown, right::publish, "") == decision::forbidden));
}

BOOST_AUTO_TEST_CASE(a_grant_allows_only_the_consumers_that_it_lists) {
    grant shown;
    auto& part = shown.parts.emplace_back();
    part.subscribe = {"orders"};
    BOOST_TEST(!may_use_consumer(shown, right::subscribe, "orders", "billing"));

    part.consumers = {"bill*"};
    BOOST_TEST(may_use_consumer(shown, right::subscribe, "orders", "billing"));
    BOOST_TEST(!may_use_consumer(shown, right::subscribe, "orders", "search"));

    part.consumers->clear();
    BOOST_TEST(!may_use_consumer(shown, right::subscribe, "orders", "billing"));
}

BOOST_AUTO_TEST_CASE(an_admin_without_a_list_uses_the_consumers_of_its_own_streams) {
    grant shown;
    shown.parts.push_back({{"orders"}, {"*"}, std::nullopt, true});
    BOOST_TEST(may_use_consumer(shown, right::subscribe, "orders", "billing"));
    BOOST_TEST(!may_use_consumer(shown, right::subscribe, "news", "billing"));

    shown.parts.front().consumers.emplace();
    BOOST_TEST(!may_use_consumer(shown, right::subscribe, "orders", "billing"));
}

BOOST_AUTO_TEST_CASE(a_user_monitors_only_with_the_right_to_read_all_streams) {
    grant shown;
    auto& part = shown.parts.emplace_back();
    part.subscribe = {"orders"};
    BOOST_TEST(may_see_totals(shown));
    BOOST_TEST(may_monitor_consumer(shown, "orders", "billing"));
    BOOST_TEST(!may_monitor_consumer(shown, "news", "billing"));

    shown.is_user = true;
    BOOST_TEST(!may_see_totals(shown));
    BOOST_TEST(!may_monitor_consumer(shown, "orders", "billing"));

    part.subscribe = {"*"};
    BOOST_TEST(may_see_totals(shown));
    BOOST_TEST(may_monitor_consumer(shown, "orders", "billing"));

    part.consumers = {"search"};
    BOOST_TEST(!may_monitor_consumer(shown, "orders", "billing"));

    part.is_public = true;
    BOOST_TEST(!may_see_totals(shown));
}

BOOST_AUTO_TEST_CASE(admin_and_consumers_apply_only_to_the_streams_of_their_part) {
    grant shown;
    shown.parts.push_back({{"board"}, {"board"}, std::vector<std::string>{}, false});
    shown.parts.push_back({{"mine"}, {"mine"}, std::vector<std::string>{"*"}, true});

    BOOST_TEST((decide(&shown, right::publish, "board") == decision::allowed));
    BOOST_TEST((decide(&shown, right::admin, "mine") == decision::allowed));
    BOOST_TEST((decide(&shown, right::admin, "board") == decision::forbidden));
    BOOST_TEST(may_use_consumer(shown, right::subscribe, "mine", "phone"));
    BOOST_TEST(!may_use_consumer(shown, right::subscribe, "board", "phone"));

    shown.parts.push_back({{"board"}, {}, std::vector<std::string>{}, true});
    shown.parts.push_back({{}, {"board"}, std::vector<std::string>{"phone"}, false});
    BOOST_TEST(!may_use_consumer(shown, right::admin, "board", "phone"));
}

BOOST_AUTO_TEST_SUITE_END()
