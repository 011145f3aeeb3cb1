#pragma once
// Reads of one stream that must scan for matching events. A filter may match nothing, so each call
// examines only about 100,000 events. The functions throw store::error.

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

/// Reads a page of the view. If `is_table_load` is set, it has the newest matching row of each key.
boost::asio::awaitable<store::event_page> read_view_page(
    hub& shard_hub, store::read_request request, const view_options& view, bool is_table_load
);

} // namespace streamld::api
