#pragma once
// Searches a stream for events that match a view. A search examines only about
// scanned_events_max events, and throws store::error.

#include "hub/hub.hpp"
#include "hub/read_notice.hpp"
#include "hub/view.hpp"
#include "store/engine.hpp"

namespace streamld::api {

struct last_matches {
    offset_t after = 0; // Precedes the matching events, or is where the search has stopped.
    offset_t head = 0;
    read_notice notice = {};
};

/// Searches for the last `search.count` matching events up to `search.through`.
boost::asio::awaitable<last_matches> locate_last_matches(
    hub& shard_hub, const std::string& stream, const view_options& view, search_cursor search
);

/// False only if the view certainly sends nothing after `request.after`, up to `request.through`.
boost::asio::awaitable<bool> may_have_matches(
    store::engine& engine,
    store::read_request request,
    const view_options& view,
    store::deadline_t deadline
);

} // namespace streamld::api
