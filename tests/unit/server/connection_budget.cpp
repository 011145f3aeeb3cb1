#include "server/connection_budget.hpp"

#include <boost/test/unit_test.hpp>

using streamld::app::bounds_of_connections;

BOOST_AUTO_TEST_SUITE(server_connection_budget)

BOOST_AUTO_TEST_CASE(beyond_the_limit_some_are_accepted_for_one_request) {
    const auto bounds = bounds_of_connections(50, 100'000);

    BOOST_TEST(bounds.served_max == 50U);
    BOOST_TEST(bounds.accepted_max == 1074U);
    BOOST_TEST(bounds_of_connections(10'000, 100'000).accepted_max == 20'000U);
}

BOOST_AUTO_TEST_CASE(without_a_limit_the_descriptors_decide) {
    const auto bounds = bounds_of_connections(0, 1000);

    BOOST_TEST(bounds.served_max == 875U);
    BOOST_TEST(bounds.accepted_max == 1000U);
}

BOOST_AUTO_TEST_CASE(no_limit_is_higher_than_the_descriptors_allow) {
    const auto bounds = bounds_of_connections(1'000'000, 1000);

    BOOST_TEST(bounds.served_max == 875U);
    BOOST_TEST(bounds.accepted_max == 1000U);
}

BOOST_AUTO_TEST_CASE(with_hardly_a_descriptor_one_connection_is_served) {
    BOOST_TEST(bounds_of_connections(0, 1).served_max == 1U);
}

BOOST_AUTO_TEST_SUITE_END()
