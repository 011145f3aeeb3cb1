#pragma once
// Reads the events that the entries of a slice name, and adds both to the slice as its pieces. The
// slice ends before the first event that was not read. The coroutines throw store::error.

#include "hub/pattern/journal_slice.hpp"

namespace streamld {

/// Reads about one page of `limits`, with one read for each stream. `key` can be empty.
boost::asio::awaitable<void> read_pieces(
    store::log_reader& log,
    const hub_limits& limits,
    std::vector<store::journal_entry> entries,
    std::string key,
    journal_slice& slice
);

/// `reads` has one request for each entry that names events.
boost::asio::awaitable<void> read_selected_pieces(
    store::log_reader& log,
    const hub_limits& limits,
    std::vector<store::journal_entry> entries,
    std::vector<store::read_request> reads,
    journal_slice& slice
);

} // namespace streamld
