#pragma once
// Finds the consumer that blocks a trim or deletion with `guard=consumers`. The store checks only
// the stream's own consumers, and does not name them. Runs on the request's shard.

#include "api/exchange/exchange.hpp"
#include "retention/preview.hpp"

#include <boost/asio/awaitable.hpp>

#include <algorithm>
#include <optional>
#include <string>
#include <vector>

namespace streamld::api {

/// Returns the detail for `consumers-behind`, which names a consumer only if the token may use it.
/// `through` is the last event that the request would remove. Throws store::error.
boost::asio::awaitable<std::string>
describe_lagging_consumer(exchange& request, store::offset_t through);

struct pattern_progress {
    retention::lagging_consumer slowest;
    store::offset_t head = 0; // Of the stream, when the consumer was found.

    [[nodiscard]] bool is_behind(store::offset_t through) const noexcept {
        return slowest.offset < std::min(through, head);
    }
};

/// Returns nothing unless a pattern that matches the request's stream has a consumer. Throws
/// store::error.
boost::asio::awaitable<std::optional<pattern_progress>> read_pattern_progress(exchange& request);

/// Throws `consumers-behind` unless the consumer has processed the events up to `through`.
void require_processed(
    const exchange& request, const pattern_progress& progress, store::offset_t through
);

/// Lists the consumers that the token may see, as JSON.
[[nodiscard]] std::string lagging_consumers_json(
    const std::vector<retention::lagging_consumer>& consumers,
    const std::string& stream,
    const access& rights
);

} // namespace streamld::api
