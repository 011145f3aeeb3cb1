#pragma once
// The carrier's lists of what the additions keep beside the streams: deletions and attributes. They
// need those additions. Blocking; one thread.

#include "store/postgres/blocking_connection.hpp"
#include "store/transfer/carrier.hpp"

namespace streamld::store::postgres {

/// Each as the carrier's function of that name says.
[[nodiscard]] std::vector<deleted_stream>
list_deleted_streams(blocking_connection& db, const std::string& from);
[[nodiscard]] stream_attributes
list_attributes(blocking_connection& db, const std::string& stream, const std::string& from);

[[nodiscard]] query carry_deletion_query(const deleted_stream& gone);

} // namespace streamld::store::postgres
