#pragma once
// The initial load of a pattern's table (from=latest). It reads stream by stream instead of along
// the journal, so its cost depends on the number of keys, and it includes kept events.

#include "hub/pattern/journal_slice.hpp"
#include "hub/shared_reads.hpp"

namespace streamld {

/// Reads about one page of rows after `wanted.from`, which must be a place in a table. The slice's
/// places name only wanted streams. Throws store::error.
boost::asio::awaitable<journal_slice> read_table_slice(
    store::engine& log, shared_reads& reads, const hub_limits& limits, slice_request wanted
);

} // namespace streamld
