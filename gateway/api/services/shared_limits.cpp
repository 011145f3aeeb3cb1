#include "api/services/shared_limits.hpp"

#include <cstddef>

namespace streamld::api {

namespace {

struct refusal_words {
    const char* warning;
    const char* detail;
};

/// In the order of `limit`.
constexpr std::array<refusal_words, limit_count> refusals{{
    {"refusing clients: too many connections; raise --max-connections or the open file limit",
     "the gateway has reached its connection limit; retry later"},
    {"refusing clients: --max-connections-per-address was reached",
     "your IP address has reached its connection limit; close a connection or retry later"},
    {"refusing subscriptions: --max-subscriptions was reached",
     "this connection has reached its subscription limit; unsubscribe from a stream first"},
    {"refusing publishes: --publish-rate was reached",
     "you exceeded the publish rate limit and nothing was stored; retry later"},
    {"refusing large requests: the memory budget is full; raise the container's memory limit",
     "the gateway has no memory for this request now; retry later, or use a smaller batch or page"},
}};

} // namespace

problem shared_limits::refuse(limit reached, probes& shard_probes) {
    const auto which = static_cast<std::size_t>(reached);
    shard_probes.refused(reached);
    if (reached == limit::memory) memory_refused_at = std::chrono::steady_clock::now();
    // The memory watch logs this cause, whose remedy is not a higher --max-connections.
    if (reached == limit::connections && !gate.is_full() && gate.is_short_of_memory())
        return {
            kind::too_many_requests, "the gateway has no memory for another reader; retry later"};
    warnings[which].happened("api", refusals[which].warning);
    return {kind::too_many_requests, refusals[which].detail};
}

} // namespace streamld::api
