#pragma once
// The sequence numbers of the newest event of each key in one stream, and the search that finds
// them. An index stays valid for as long as its epoch does, because a read omits the events that
// have been trimmed since. Single thread.

#include "hub/offset_set.hpp"
#include "hub/read_queue.hpp"
#include "store/engine.hpp"

#include <string>
#include <vector>

namespace streamld {

struct table_index {
    std::string stream;
    bool is_conflated = false;
    store::stream_bounds bounds; // As of the end of the search.
    store::offset_t through = 0; // Later events do not count.
    // The index is complete from `after` (exclusive) to `scanned`. That is before `through` if the
    // rest did not fit.
    store::offset_t after = 0;
    store::offset_t scanned = 0;
    offset_set offsets;

    [[nodiscard]] bool can_serve(const store::read_request& request) const;

    /// Restricts the request to the offsets of its next page.
    [[nodiscard]] store::read_request narrow(store::read_request request) const;

    [[nodiscard]] std::size_t memory() const noexcept { return offsets.memory(); }
};

/// Visits each key once, in steps that each have their own deadline. The caller holds a slot.
/// Throws store::error.
boost::asio::awaitable<table_index>
build_index(store::engine& log, const read_queue& queue, store::latest_request request);

} // namespace streamld
