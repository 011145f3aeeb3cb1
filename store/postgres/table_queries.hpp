#pragma once
// The statements that find and read the rows of tables. They are not functions of the schema,
// because a gateway with a restricted role must be able to run them on an older store. Any thread.

#include "store/engine.hpp"
#include "store/postgres/libpq/query.hpp"

#include <vector>

namespace streamld::store::postgres {

/// Must precede each of the other queries in its transaction. It makes them use the indexes
/// whatever the statistics say, and lets a session plan them only once.
[[nodiscard]] query index_plans_query();

/// Extends a call of streamld.read_pages() to requests with `offsets`, `includes_kept` or
/// `table_keys_max`. It keeps the call's seven parameters and the form of its result.
[[nodiscard]] query sparse_pages_query(query pages, const std::vector<read_request>& requests);

/// Returns the bounds, the offsets and the resume key, or no row if the stream does not exist. The
/// offsets are one comma-separated text, which is much cheaper than a row for each.
[[nodiscard]] query latest_query(const latest_request& request);

} // namespace streamld::store::postgres
