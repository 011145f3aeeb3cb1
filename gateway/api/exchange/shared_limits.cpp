#include "api/exchange/shared_limits.hpp"

#include <cstddef>

namespace streamld::api {

namespace {

struct refusal_words {
    const char* warning;
    const char* detail;
};

/// In the order of `limit`.
constexpr std::array<refusal_words, limit_count> refusals{{
    {"clients are refused: too many connections; raise --max-connections or the file limit",
     "the server has as many connections as it may; try again soon"},
    {"clients are refused: --max-connections-per-address is reached",
     "your address has as many connections as it may; close one, or try again soon"},
    {"subscriptions are refused: --max-subscriptions is reached",
     "this connection has as many subscriptions as it may; unsubscribe first"},
    {"publishes are refused: --publish-rate is reached",
     "you publish more often than this server allows; nothing was stored, try again soon"},
}};

} // namespace

problem shared_limits::refuse(limit reached, probes& shard_probes) {
    const auto which = static_cast<std::size_t>(reached);
    shard_probes.refused(reached);
    warnings[which].happened("api", refusals[which].warning);
    return {kind::too_many_requests, refusals[which].detail};
}

} // namespace streamld::api
