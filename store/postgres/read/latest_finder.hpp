#pragma once
// The calls that find and read the rows of tables. They need the settings of index_plans.hpp. Any
// thread.

#include "store/engine.hpp"
#include "store/postgres/libpq/query.hpp"

#include <vector>

namespace streamld::store::postgres {

/// Extends a call of streamld.read_pages() to requests with `offsets`, `includes_kept` or
/// `table_keys_max`. It keeps the call's seven parameters and the form of its result.
[[nodiscard]] query sparse_pages_query(query pages, const std::vector<read_request>& requests);

/// Returns the bounds, the offsets and the resume key, or no row if the stream does not exist. The
/// offsets are one comma-separated text, which is much cheaper than a row for each.
[[nodiscard]] query latest_query(const latest_request& request);

} // namespace streamld::store::postgres
