#pragma once
// Reads the journal for a conflated reader. An event is omitted only if a newer event of its stream
// and key follows, so every position in the result is a valid place to resume.

#include "hub/pattern/journal_slice.hpp"
#include "hub/reads/latest_reads.hpp"

namespace streamld {

/// Like read_slice(), but returns only the newest event of each stream and key as of the entry
/// `wanted.through`. It ignores `wanted.key`.
boost::asio::awaitable<journal_slice> read_conflated_slice(
    store::log_reader& log, latest_reads& latest, const hub_limits& limits, slice_request wanted
);

} // namespace streamld
