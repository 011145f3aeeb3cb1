#pragma once
// Searches a stream for events that match a view. A search examines only about
// scanned_events_max events, and throws store::error.

#include "hub/common/read_notice.hpp"
#include "hub/hub.hpp"
#include "hub/views/view.hpp"

#include <functional>

namespace streamld::api {

/// The further limits of the search for a backward page.
struct backward_limits {
    std::size_t bytes_max = 0; // Of the payloads before the newest one.
    std::function<bool()> has_client_left;
};

struct last_matches {
    offset_t after = 0; // Precedes the matching events, or is where the search has stopped.
    offset_t head = 0;
    read_notice notice = {};
    // These are set only without `page`.
    std::string epoch = {};
    offset_t horizon = 0;
    bool has_matches = false;
};

/// Searches for the last `search.count` matching events up to `search.through`. With `page`, it
/// finds only as many as fit into a page.
boost::asio::awaitable<last_matches> locate_last_matches(
    hub& shard_hub,
    const std::string& stream,
    const view_options& view,
    search_cursor search,
    const backward_limits* page
);

/// False only if the view certainly sends nothing after `request.after`, up to `request.through`.
boost::asio::awaitable<bool> may_have_matches(
    store::log_reader& engine,
    store::read_request request,
    const view_options& view,
    store::deadline_t deadline
);

} // namespace streamld::api
