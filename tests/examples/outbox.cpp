// Writes an order and its event in one transaction. The first transaction is rolled back, and the
// second is committed.

#include "store/store.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>

#include <chrono>
#include <iostream>
#include <stdexcept>

namespace asio = boost::asio;
using streamld::store::event_store;
using streamld::store::tx_handle;

asio::awaitable<void> place_order(tx_handle& tx, bool is_paid) {
    co_await tx.execute("CREATE TABLE IF NOT EXISTS shop_order (id INTEGER PRIMARY KEY)", {});
    co_await tx.execute("INSERT INTO shop_order DEFAULT VALUES", {});
    co_await tx.publish_tx("orders", R"({"placed":true})");
    if (!is_paid) throw std::runtime_error("not paid");
}

asio::awaitable<bool> sell(event_store& store) {
    try {
        co_await store.transaction([](tx_handle& tx) { return place_order(tx, false); });
    } catch (const std::runtime_error&) {
        std::cout << "the unpaid order was rolled back\n";
    }
    co_await store.transaction([](tx_handle& tx) { return place_order(tx, true); });
    auto orders = store.stream_named("orders");
    // A subscription throws at a gap, whereas read_since() skips trimmed events.
    auto subscription = co_await orders.subscribe(0);
    const auto events = co_await subscription.next(std::chrono::milliseconds::zero());
    co_await store.close();
    co_return events.size() == 1 && events.front().offset == 1;
}

int main() {
    bool succeeded = false;
    asio::io_context loop;
    const auto store = event_store::open("sqlite:outbox.db");
    asio::co_spawn(loop, sell(*store), [&](std::exception_ptr failure, bool result) {
        if (failure) std::rethrow_exception(failure);
        succeeded = result;
    });
    try {
        loop.run();
    } catch (const std::exception& error) {
        std::cerr << error.what() << "\n";
    }
    std::cout << (succeeded ? "one order, one event\n" : "expected exactly one event\n");
    return succeeded ? 0 : 1;
}
