#pragma once
// The queries of a carrier (store/transfer/carrier.hpp) that also work on format 1. Blocking; the
// connection's thread. Throws storage_fault.

#include "store/sqlite/file/connection.hpp"
#include "store/transfer/carrier.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] std::unique_ptr<row_cursor>
scan_table(connection& db, export_table table, const std::string& prefix);

[[nodiscard]] std::unique_ptr<event_cursor>
events_with_prefix(connection& db, const std::string& prefix);

[[nodiscard]] std::unique_ptr<event_cursor>
events_in_ranges(connection& db, std::vector<event_range> ranges);

} // namespace streamld::store::sqlite
