#include "store/common/publishing.hpp"

#include <boost/test/unit_test.hpp>

#include <chrono>

using std::chrono::microseconds;
using std::chrono::milliseconds;
using streamld::store::append_request;
using streamld::store::bytes_of;
using streamld::store::check_append;
using streamld::store::deadline_t;
using streamld::store::gathering;
using streamld::store::new_event;
using streamld::store::past_group;

namespace {

constexpr deadline_t start{};

past_group group_of(std::size_t size, deadline_t::duration time) {
    past_group last;
    last.size = size;
    last.time = time;
    return last;
}

} // namespace

BOOST_AUTO_TEST_SUITE(store_publishing)

BOOST_AUTO_TEST_CASE(only_a_publish_with_an_idempotency_key_has_a_fingerprint) {
    append_request request("a", new_event("1"));
    BOOST_TEST(check_append(streamld::store::append_request(request)).fingerprint.empty());

    request.idempotency_key = "k";
    BOOST_TEST(check_append(streamld::store::append_request(request)).fingerprint.size() == 32U);
}

BOOST_AUTO_TEST_CASE(payload_key_and_name_count_for_the_limit_of_bytes) {
    const auto smallest = bytes_of(append_request("a", new_event("1")));

    BOOST_TEST(bytes_of(append_request("abc", new_event("1234", "key"))) == smallest + 2 + 3 + 3);
}

BOOST_AUTO_TEST_CASE(lone_publisher_waits_for_nobody) {
    gathering more(group_of(1, milliseconds(1)), start);

    BOOST_TEST(!more.next_wait(1, start).has_value());
}

BOOST_AUTO_TEST_CASE(group_as_large_as_the_last_one_goes_at_once) {
    gathering more(group_of(3, milliseconds(1)), start);

    BOOST_TEST((more.next_wait(1, start) == microseconds(500)));
    BOOST_TEST((more.next_wait(2, start) == microseconds(500)));
    BOOST_TEST(!more.next_wait(3, start).has_value());
}

BOOST_AUTO_TEST_CASE(wait_ends_without_a_newcomer) {
    gathering more(group_of(10, milliseconds(1)), start);

    BOOST_TEST(more.next_wait(1, start).has_value());
    BOOST_TEST(!more.next_wait(1, start + microseconds(500)).has_value());
}

BOOST_AUTO_TEST_CASE(wait_is_no_longer_than_the_last_group_took_and_eight_milliseconds) {
    gathering quick(group_of(10, milliseconds(1)), start);
    gathering slow(group_of(10, std::chrono::seconds(1)), start);

    BOOST_TEST(!quick.next_wait(1, start + milliseconds(1)).has_value());
    BOOST_TEST((slow.next_wait(1, start) == milliseconds(1)));
    BOOST_TEST((slow.next_wait(2, start + milliseconds(7)) == milliseconds(1)));
    BOOST_TEST(!slow.next_wait(3, start + milliseconds(8)).has_value());
}

BOOST_AUTO_TEST_SUITE_END()
