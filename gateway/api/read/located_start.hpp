#pragma once
// Finds where a page or an NDJSON range begins. Runs on the session's coroutine.

#include "api/exchange/exchange.hpp"
#include "api/read/subscribe_request.hpp"

#include <optional>

namespace streamld::api {

struct located_start {
    store::stream_bounds bounds;
    store::offset_t after = 0;
    std::optional<store::offset_t> latest_through; // Set for a table reader; see cursor.
    bool is_before_snapshot = false;
};

/// Throws store::error.
boost::asio::awaitable<located_start>
locate_start(exchange& request, const subscribe_request& asked);

} // namespace streamld::api
