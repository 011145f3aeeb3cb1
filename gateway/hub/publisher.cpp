#include "hub/publisher.hpp"

#include <utility>

namespace streamld {

namespace {

/// Among those that wait, until it ends.
struct place_in_line {
    explicit place_in_line(std::atomic<std::size_t>& line) noexcept
        : waiting(line), number(line.fetch_add(1, std::memory_order_relaxed) + 1) {}

    place_in_line(const place_in_line&) = delete;
    place_in_line& operator=(const place_in_line&) = delete;

    ~place_in_line() { waiting.fetch_sub(1, std::memory_order_relaxed); }

    std::atomic<std::size_t>& waiting;
    const std::size_t number;
};

} // namespace

boost::asio::awaitable<store::append_outcome> publisher::publish(store::append_request request) {
    if (is_draining_) throw store::error{store::errc::closed, "the gateway is shutting down"};
    const auto began = std::chrono::steady_clock::now();
    const std::size_t events = request.events.size();
    const place_in_line place{waiting_.now};
    try {
        if (place.number > waiting_.most.load(std::memory_order_relaxed))
            throw store::error{store::errc::busy, "too many publishes are waiting"};
        const store::append_outcome outcome =
            co_await engine_.append(std::move(request), began + publish_timeout_);
        if (!outcome.replayed) probes_.published(events);
        probes_.publish_took(std::chrono::steady_clock::now() - began);
        co_return outcome;
    } catch (const store::error&) {
        probes_.publish_refused();
        throw;
    }
}

} // namespace streamld
