#pragma once
// How handlers count a request in the memory budget (base/memory_budget.hpp). Reads of events are
// counted by hub/reader_memory instead. On the session's coroutine.

#include "api/exchange/exchange.hpp"

#include <exception>

namespace streamld::api {

/// The handler drops its result. The session waits for memory, and then calls the handler again.
struct memory_needed : std::exception {
    explicit memory_needed(memory_demand wanted) noexcept : demand(wanted) {}

    memory_demand demand;
};

/// Only for a repeatable route. Each attempt gets further than the one before. Lists, such
/// as the dashboard's, are small work at up to twice the size of a small page.
inline void require_response_memory(const exchange& request, std::size_t bytes) {
    memory_charge& memory = request.http->memory();
    const memory_demand demand{use_of_page(bytes / 2), bytes};
    if (memory.counts(bytes) && bytes > memory.bytes() && !memory.try_hold(demand))
        throw memory_needed(demand);
}

/// This aborts a request whose body has no length. After a 429, curl would retry with only the rest
/// of its pipe, and report success.
[[nodiscard]] inline problem memory_refusal(const exchange& request) {
    if (request.http->out().is_closed())
        return {kind::invalid_request, "the client has cancelled the request"};
    if (request.request().has_body && !request.request().content_length) request.http->abort();
    return request.shared.limits.refuse(limit::memory, request.shard.counters);
}

/// The store and the subscribers' frames copy a publish, but only one commit at a time.
[[nodiscard]] inline memory_demand publish_demand(std::size_t bytes) noexcept {
    return {use_of_request(bytes), bytes, 2 * bytes};
}

/// Small events need far more memory than their text.
[[nodiscard]] inline std::size_t
event_overhead(std::size_t events, std::size_t streams = 0) noexcept {
    return 192 * events + 512 * streams;
}

/// Each event has its own copy of a key that the request gives for all of them.
inline void count_event_memory(
    const exchange& request, std::size_t events, std::size_t key_bytes = 0
) noexcept {
    if (events > 1) request.http->memory().add(event_overhead(events) + events * key_bytes);
}

} // namespace streamld::api
