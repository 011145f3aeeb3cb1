#pragma once
// Converts the start options `last` and `since` to places in the journal. In both functions,
// `wanted.from` is the journal's head. They throw store::error, also if the whole search
// exceeds the timeout of a read.

#include "hub/pattern/journal_slice.hpp"
#include "hub/view.hpp"

namespace streamld {

inline constexpr store::offset_t pattern_last_max = 10'000;

/// Returns the place before the last `count` events that match `view`. A filter may match nothing,
/// so the search gives up after about 100,000 events or entries.
boost::asio::awaitable<journal_place> locate_last(
    store::engine& log,
    const hub_limits& limits,
    slice_request wanted,
    const view_options& view,
    std::size_t count
);

/// Returns the last place that precedes all events since `moment`. Older events can still follow
/// it, because a mirror, an import or a long transaction does not commit in the order of time.
boost::asio::awaitable<journal_place> locate_since(
    store::engine& log, const hub_limits& limits, slice_request wanted, std::int64_t moment
);

} // namespace streamld
