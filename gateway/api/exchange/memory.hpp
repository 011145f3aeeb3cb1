#pragma once
// How handlers use the request's share of the memory budget (net/memory_budget.hpp). A read never
// waits for memory while it holds events. It throws memory_needed instead, and the session waits
// and then handles the request again. On the session's coroutine.

#include "api/exchange/exchange.hpp"

#include <exception>

namespace streamld::api {

/// Only for a read that the client could repeat without missing an event.
struct memory_needed : std::exception {
    explicit memory_needed(std::size_t wanted) noexcept : bytes(wanted) {}

    std::size_t bytes;
};

/// Makes the reservation cover a response of this size. A response that grows gets twice the size
/// for its next attempt, which limits the number of attempts.
inline void require_response_memory(const exchange& request, std::size_t bytes) {
    if (!request.http->memory().try_reserve(net::memory_use::response, bytes))
        throw memory_needed(2 * bytes);
}

[[nodiscard]] inline problem memory_refusal(const exchange& request) {
    return request.shared.limits.refuse(limit::memory, request.shard.counters);
}

/// Small events need far more memory than their text. Throws problem.
inline void reserve_events(const exchange& request, std::size_t events, std::size_t streams = 0) {
    constexpr std::size_t event_bytes = 192;
    constexpr std::size_t stream_bytes = 512;
    if (events > 1 &&
        !request.http->memory().try_add(events * event_bytes + streams * stream_bytes))
        throw memory_refusal(request);
}

} // namespace streamld::api
