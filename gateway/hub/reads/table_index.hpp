#pragma once
// The sequence numbers of the newest event of each key in one stream, and the search that finds
// them. An index stays valid for as long as its epoch does, because a read omits the events that
// have been trimmed since. Single thread.

#include "hub/reads/offset_set.hpp"
#include "hub/reads/read_queue.hpp"

#include <map>
#include <string>
#include <vector>

namespace streamld {

struct table_index {
    std::string stream;
    std::string key_prefix = {}; // The index may lack the keys that begin otherwise.
    bool is_conflated = false;
    store::stream_bounds bounds; // As of the end of the search.
    // The index describes the table as of any number from `built_at` to `through`.
    store::offset_t built_at = 0;
    store::offset_t through = 0;
    // The index is complete from `after` (exclusive) to `scanned`. That is before `through` if the
    // rest did not fit.
    store::offset_t after = 0;
    store::offset_t scanned = 0;
    offset_set offsets;
    // Maps a member of `offsets` to the next event with the same key, if there is one.
    std::map<store::offset_t, store::offset_t> replaced_by;

    [[nodiscard]] bool covers(std::string_view key) const noexcept {
        return !key.empty() && key.starts_with(key_prefix);
    }

    [[nodiscard]] bool can_serve(const store::read_request& request) const;

    /// Whether extend_index() can make it serve the request, at less cost than a new search.
    [[nodiscard]] bool can_extend_to(const store::read_request& request) const;

    /// Restricts the request to the offsets of its next page.
    [[nodiscard]] store::read_request narrow(store::read_request request) const;

    [[nodiscard]] std::size_t memory() const noexcept;
};

/// Visits each key once, in steps that each have their own deadline. The caller holds a slot.
/// Throws store::error.
boost::asio::awaitable<table_index>
build_index(store::log_reader& log, const read_queue& queue, store::latest_request request);

/// Adds the next page of the stream's events to the index. Returns false if a new search is needed
/// instead. The caller holds a slot. Throws store::error.
boost::asio::awaitable<bool>
extend_index(store::log_reader& log, const read_queue& queue, table_index& index);

} // namespace streamld
