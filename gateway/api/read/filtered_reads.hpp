#pragma once
// Searches a stream for events that match a view. A search examines only about
// scanned_events_max events, and throws store::error.

#include "hub/hub.hpp"
#include "hub/view.hpp"
#include "store/engine.hpp"

namespace streamld::api {

/// Returns the cursor before the last `request.events_max` matching events up to `request.through`,
/// or the cursor at which the search has stopped.
boost::asio::awaitable<store::position> locate_last_matches(
    store::engine& engine,
    store::read_request request,
    const view_options& view,
    store::deadline_t deadline
);

/// False only if the view certainly sends nothing after `request.after`, up to `request.through`.
boost::asio::awaitable<bool> may_have_matches(
    store::engine& engine,
    store::read_request request,
    const view_options& view,
    store::deadline_t deadline
);

} // namespace streamld::api
