#include "api/services/publish_rates.hpp"

#include <boost/test/unit_test.hpp>

using std::chrono::milliseconds;
using std::chrono::seconds;
using streamld::api::publish_rates;

namespace {

constexpr publish_rates::clock::time_point start{std::chrono::hours{1}};

int admitted(publish_rates& rates, std::uint64_t publisher, publish_rates::clock::time_point now) {
    int count = 0;
    while (count < 1000 && rates.admit(publisher, now))
        ++count;
    return count;
}

} // namespace

BOOST_AUTO_TEST_SUITE(api_services_publish_rates)

BOOST_AUTO_TEST_CASE(a_second_worth_may_come_at_once_and_then_an_even_pace) {
    publish_rates rates;
    rates.set_limit(10);

    BOOST_TEST(admitted(rates, 1, start) == 10);
    BOOST_TEST(admitted(rates, 1, start + milliseconds{99}) == 0);
    BOOST_TEST(admitted(rates, 1, start + milliseconds{100}) == 1);
    BOOST_TEST(admitted(rates, 1, start + seconds{60}) == 10);
}

BOOST_AUTO_TEST_CASE(each_publisher_has_its_own) {
    publish_rates rates;
    rates.set_limit(1);

    BOOST_TEST(admitted(rates, 1, start) == 1);
    BOOST_TEST(admitted(rates, 2, start) == 1);
}

BOOST_AUTO_TEST_CASE(the_limit_can_change_and_go) {
    publish_rates rates;
    rates.set_limit(1);
    BOOST_TEST(admitted(rates, 1, start) == 1);

    rates.set_limit(5);
    BOOST_TEST(admitted(rates, 1, start + seconds{1}) == 5);
    rates.set_limit(0);

    BOOST_TEST(!rates.has_limit());
    BOOST_TEST(admitted(rates, 1, start) == 1000);
}

BOOST_AUTO_TEST_CASE(more_publishers_than_are_remembered_are_let_in) {
    publish_rates rates;
    rates.set_limit(1);
    bool are_admitted = true;

    for (std::uint64_t publisher = 0; publisher < 250'000; ++publisher)
        are_admitted = are_admitted && rates.admit(publisher, start);

    BOOST_TEST(are_admitted);
}

BOOST_AUTO_TEST_SUITE_END()
