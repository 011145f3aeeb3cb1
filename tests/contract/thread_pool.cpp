// A caller's coroutine on a pool without a strand goes on with whichever thread is free. The races
// that this invites show under ThreadSanitizer (./dev races).

#include "contract/contract_case.hpp"
#include "store/store.hpp"

#include <boost/asio/thread_pool.hpp>
#include <boost/asio/use_future.hpp>

#include <memory>
#include <numeric>

namespace asio = boost::asio;
using streamld::store::event_store;
using streamld::store::offset_t;
using streamld::tests::engines;

namespace {

asio::awaitable<void> publish_then_end(streamld::store::stream to, std::size_t count) {
    for (std::size_t i = 0; i < count; ++i) {
        std::string payload = std::to_string(i);
        co_await to.publish(std::move(payload));
    }
    co_await to.close();
}

asio::awaitable<std::vector<offset_t>> follow_to_the_end(streamld::store::stream from) {
    const std::optional<offset_t> start = 0;
    const std::chrono::milliseconds patience{60'000};
    auto reader = co_await from.subscribe(start);
    std::vector<offset_t> seen;
    while (!reader.has_ended()) {
        const auto events = co_await reader.next(patience);
        for (const auto& event : events)
            seen.push_back(event.offset);
    }
    co_return seen;
}

asio::awaitable<void> close_and_destroy(std::unique_ptr<event_store> store) {
    co_await store->close();
    store.reset();
}

} // namespace

BOOST_AUTO_TEST_SUITE(contract_thread_pool)

BOOST_DATA_TEST_CASE(subscriptions_on_a_pool_get_each_event_once_and_in_order, engines(), engine) {
    const auto storage = engine.make_storage();
    auto store = event_store::open(storage->url());
    const auto orders = store->stream_named("orders");
    std::vector<offset_t> expected(200);
    std::iota(expected.begin(), expected.end(), 1);
    asio::thread_pool pool(4);

    std::vector<std::future<std::vector<offset_t>>> readers;
    for (int i = 0; i < 4; ++i)
        readers.push_back(asio::co_spawn(pool, follow_to_the_end(orders), asio::use_future));
    asio::co_spawn(pool, publish_then_end(orders, expected.size()), asio::use_future).get();

    for (auto& reader : readers)
        BOOST_TEST(reader.get() == expected, boost::test_tools::per_element());
    asio::co_spawn(pool, close_and_destroy(std::move(store)), asio::use_future).get();
    pool.join();
}

BOOST_AUTO_TEST_SUITE_END()
