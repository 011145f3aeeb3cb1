#pragma once
// Trims and deletions, alone or in a batch. They hide rows, which the sweeper deletes later.

#include "store/backend/retention_store.hpp"
#include "store/sqlite/append/write_transaction.hpp"

namespace streamld::store::sqlite {

trim_outcome trim_stream(write_transaction& tx, const trim_request& request);

/// For a caller that may end before the sweep does; see request_sweep().
trim_outcome trim_and_request_sweep(write_transaction& tx, const trim_request& request);

stream_info remove_stream(write_transaction& tx, const delete_request& request);

std::vector<retention_result>
apply_retention(write_transaction& tx, const std::vector<retention_action>& actions);

} // namespace streamld::store::sqlite
