#pragma once
// Finds where the rows that changed last begin, for from=latest with `last`. The search passes the
// newest stored events, and visits all keys only if thousands of those have too few rows. It leaves
// its index in the shard's latest_reads, for the read that follows. Single thread.

#include "hub/reads/latest_reads.hpp"

namespace streamld {

struct newest_rows {
    store::offset_t after = 0; // Directly precedes the rows. It is the head if there are none.
    std::size_t count = 0;
};

/// Finds the newest `count` rows that match the view and are not deleted, as of
/// `table.bounds.head`. Throws store::error, also if the whole search exceeds the timeout of a
/// read.
boost::asio::awaitable<newest_rows> find_newest_rows(
    latest_reads& reads,
    const hub_limits& limits,
    store::stream_info table,
    view_options view,
    std::size_t count
);

} // namespace streamld
