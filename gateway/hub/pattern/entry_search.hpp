#pragma once
// Finds the place in the journal that directly precedes the earliest of some events. The number of
// reads grows with the logarithm of the journal's length, and not with the number of events.

#include "hub/pattern/journal_slice.hpp"

#include <string>
#include <vector>

namespace streamld {

/// A search should have at most this many pages of events, so that one read can pass all streams.
inline constexpr std::size_t sought_pages_max = 4;

struct sought_event {
    std::string stream;
    store::offset_t sequence = 0;
    store::offset_t older = 0; // The journal lacks the stream's entries that end before this event.
};

struct entry_request {
    journal_position end;
    std::vector<sought_event> events = {}; // Of different streams, and sorted by their names.
    bool is_near = false;                  // Try the entries just before `end` first.
};

/// Returns the last entry, up to that of `wanted.end`, that precedes all the events. Throws
/// store::error.
boost::asio::awaitable<std::int64_t>
entry_before(store::log_reader& log, hub_limits limits, entry_request wanted, search_timer timer);

} // namespace streamld
