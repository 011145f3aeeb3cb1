#include "hub/publisher.hpp"

#include <utility>

namespace streamld {

namespace {

bool is_store_failure(store::errc code) noexcept {
    using store::errc;
    return code == errc::busy || code == errc::unavailable || code == errc::full ||
           code == errc::corrupt || code == errc::foreign || code == errc::statement;
}

} // namespace

publisher::slot::slot(publisher& owner) noexcept
    : owner_(owner), number_(owner.waiting_.now.fetch_add(1, std::memory_order_relaxed) + 1) {}

publisher::slot::~slot() {
    owner_.waiting_.now.fetch_sub(1, std::memory_order_relaxed);
}

bool publisher::slot::exceeds_limit() const noexcept {
    return number_ > owner_.waiting_.most.load(std::memory_order_relaxed);
}

void publisher::slot::record(bool is_accepted, bool is_server_error) const {
    if (is_accepted)
        owner_.probes_.publish_took(std::chrono::steady_clock::now() - began_);
    else
        owner_.probes_.publish_refused(is_server_error);
}

[[gnu::flatten]] boost::asio::awaitable<store::append_outcome>
publisher::publish(store::append_request&& request) {
    const std::size_t events = request.events.size();
    const slot waiting(*this);
    try {
        if (waiting.exceeds_limit())
            throw store::error{store::errc::busy, "too many publishes are waiting"};
        // A call of append() would cost each publish another coroutine frame.
        const auto outcome = co_await engine_.append(std::move(request), waiting.deadline());
        if (!outcome.replayed) probes_.published(events);
        waiting.record(true);
        co_return outcome;
    } catch (const store::error& error) {
        waiting.record(false, is_store_failure(error.which()));
        throw;
    }
}

boost::asio::awaitable<store::append_outcome>
publisher::append(store::append_request request, store::deadline_t deadline) {
    const std::size_t events = request.events.size();
    const auto outcome = co_await engine_.append(std::move(request), deadline);
    if (!outcome.replayed) probes_.published(events);
    co_return outcome;
}

boost::asio::awaitable<store::stream_info>
publisher::amend(store::amend_request request, store::deadline_t deadline) {
    const std::size_t events = request.append.events.size();
    auto info = co_await engine_.amend(std::move(request), deadline);
    probes_.published(events);
    co_return info;
}

} // namespace streamld
