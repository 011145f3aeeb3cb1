#pragma once
// A stretch of the journal together with the events that it names.

#include "hub/hub_limits.hpp"
#include "hub/pattern/journal_position.hpp"
#include "store/engine.hpp"

#include <boost/asio/awaitable.hpp>

#include <cstdint>
#include <functional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld {

struct journal_slice {
    struct piece {
        store::journal_entry entry; // Its `after` is behind what the reader has of it.
        store::event_page page;     // Read later than the entry: events may be gone by then.
    };

    std::string epoch;
    std::int64_t head = 0;
    store::journal_origins origins;
    journal_place scanned; // All that is wanted up to here is in the pieces.
    std::vector<piece> pieces;
};

struct slice_request {
    journal_position from;
    std::string prefix; // Of all wanted streams.
    std::string key;    // If not empty, only events with this key are read.
    std::function<bool(std::string_view stream)> is_wanted;
};

/// Can a journal with this epoch and head serve the position? Never `trimmed`.
[[nodiscard]] store::verdict
judge_position(const journal_position& position, const std::string& epoch, std::int64_t head);

/// About one page of `limits`; no pieces where the position cannot be served. Both references
/// outlive the call. Throws store::error.
boost::asio::awaitable<journal_slice>
read_slice(store::engine& log, const hub_limits& limits, slice_request wanted);

} // namespace streamld
