#include "auth/revocation_list.hpp"

#include <boost/test/unit_test.hpp>

using namespace std::chrono_literals;
using streamld::auth::grant;
using streamld::auth::revocation_list;

namespace {

streamld::auth::grant_ptr track_user(revocation_list& list) {
    auto allowed = std::make_shared<grant>();
    allowed->subject = "user";
    allowed->issued_at = 100;
    return list.track(std::move(allowed));
}

} // namespace

BOOST_AUTO_TEST_SUITE(auth_revocation_list)

BOOST_AUTO_TEST_CASE(a_tracked_grant_needs_a_lease_and_no_entry) {
    revocation_list list;
    const auto user = track_user(list);
    const auto start = std::chrono::steady_clock::now();
    BOOST_TEST(user->is_suspended());
    BOOST_TEST(!grant().is_suspended());

    list.renew_lease(start, start);
    BOOST_TEST(user->is_suspended());
    list.renew_lease(start, start + 1h);
    BOOST_TEST(!user->is_suspended());
    list.set("user", 101);
    BOOST_TEST(user->is_suspended());
}

BOOST_AUTO_TEST_CASE(a_read_from_before_a_change_does_not_renew_the_lease) {
    revocation_list list;
    const auto user = track_user(list);
    const auto start = std::chrono::steady_clock::now() - 1ms;
    list.renew_lease(start, start + 1h);

    list.expire_lease();
    list.renew_lease(start, start + 1h);
    BOOST_TEST(user->is_suspended());

    list.renew_lease(std::chrono::steady_clock::now(), start + 1h);
    BOOST_TEST(!user->is_suspended());
}

BOOST_AUTO_TEST_SUITE_END()
