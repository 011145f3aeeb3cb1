#pragma once
// Converts the start options `last` and `since` to places in the journal. In both functions,
// `wanted.from` is the journal's head. They throw store::error, also if the whole search
// exceeds the timeout of a read.

#include "hub/common/read_notice.hpp"
#include "hub/hub.hpp"
#include "hub/pattern/journal_slice.hpp"

namespace streamld {

inline constexpr store::offset_t pattern_last_max = 10'000;

struct located_start {
    journal_place place;
    read_notice notice = {};
};

/// Returns the place before the last `search.count` events that match `view`. A filter may match
/// nothing, so the search stops after about 100,000 events or entries.
boost::asio::awaitable<located_start> locate_last(
    store::log_reader& log,
    const hub_limits& limits,
    slice_request wanted,
    const view_options& view,
    search_cursor search
);

/// Returns the last place that precedes all events since `moment`. Older events can still follow
/// it, because a mirror, an import or a long transaction does not commit in the order of time.
boost::asio::awaitable<located_start>
locate_since(store::log_reader& log, const hub& owner, slice_request wanted, std::int64_t moment);

} // namespace streamld
