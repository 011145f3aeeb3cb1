#pragma once
// Finds and validates the position at which the read of a stream starts. Single thread.

#include "hub/common/read_notice.hpp"
#include "hub/common/signal.hpp"
#include "hub/hub.hpp"
#include "hub/next_step.hpp"

namespace streamld {

struct open_request {
    std::string stream;
    store::start_point start;
    std::string epoch; // Empty if any epoch will do.
    std::string key;
    tail_format format;
    // Set for a table reader; see cursor. offset_max stands for from=latest.
    std::optional<offset_t> latest_through;
    // A range or a page always asks the store. It ends at `through` or at the head.
    read_kind kind = read_kind::live;
    offset_t through = store::offset_max;
    read_size page_size = {};
    bool is_strict = false;        // A range or page gets a gap instead of skipping trimmed events.
    bool allows_lost_rows = false; // The reader resumes a table that it knows to be partial.
    bool includes_kept = false;    // A range from the oldest event begins with the kept events.
    // With from=latest, only this many of the newest rows. The format must then have a view.
    std::optional<offset_t> newest_rows = {};
};

/// Where a subscription begins, or the gap that prevents it.
struct opening {
    read_kind kind = read_kind::live;
    std::string key;
    tail_ptr tail;
    offset_t after = 0;
    std::optional<offset_t> latest_through; // Set for a table reader; see cursor.
    // The caller reports this. The subscription reports later losses, and changes of staleness.
    read_notice notice;
    // If this is lower than `after`, the start option also selects the removed events in between.
    offset_t wanted_after = store::offset_max;
    bool has_all_newest_rows = false; // The table has as many rows as `newest_rows` asks for.
    store::stream_bounds bounds;
    std::optional<read_signal> gap;
    offset_t through = store::offset_max; // The end of a range.
    page_ptr first_page; // For read_kind::page. It is of the same snapshot as `bounds`.
};

/// A subscription that begins with the result misses no event that is published after the call.
/// Throws store::error.
boost::asio::awaitable<opening> open_stream(hub& owner, open_request request);

} // namespace streamld
