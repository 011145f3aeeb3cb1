#include "contract/contract_case.hpp"

#include <atomic>
#include <memory>

using streamld::store::errc;
using streamld::tests::fails_with;
using streamld::tests::in_time;
using streamld::tests::one_event;

BOOST_AUTO_TEST_SUITE(contract_pipelines)

CONTRACT_CASE(publish_that_times_out_fails_only_the_later_ones_of_its_pipeline) {
    const auto first_failure = std::make_shared<std::atomic<std::uint64_t>>(UINT64_MAX);
    const auto append = [&](std::uint64_t number, streamld::store::deadline_t deadline) {
        streamld::store::append_request request = one_event("a", "1");
        request.pipeline = {first_failure, number};
        return store.loop.await(store.engine().append(std::move(request), deadline));
    };

    BOOST_TEST(fails_with(errc::busy, [&] { append(1, std::chrono::steady_clock::now()); }));

    BOOST_TEST(fails_with(errc::busy, [&] { append(2, in_time()); }));
    BOOST_TEST(append(0, in_time()).last == 1);
    BOOST_TEST(store.publish("a", "2") == 2);
}

BOOST_AUTO_TEST_SUITE_END()
