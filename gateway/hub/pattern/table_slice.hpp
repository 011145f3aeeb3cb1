#pragma once
// The initial load of a pattern's table (from=latest). It reads stream by stream instead of along
// the journal, so its cost depends on the number of keys, and it includes kept events.

#include "hub/hub.hpp"
#include "hub/pattern/journal_slice.hpp"

namespace streamld {

/// Whether any wanted stream may have lost rows. The result is also true if the streams are too
/// many to check within the timeout of a read. Throws store::error.
boost::asio::awaitable<bool> has_partial_table(hub& owner, slice_request wanted);

/// Reads about one page of rows after `wanted.from`, which must be a place in a table. The slice's
/// places name only wanted streams. Throws store::error.
boost::asio::awaitable<journal_slice> read_table_slice(hub& owner, slice_request wanted);

} // namespace streamld
