#pragma once
// Runs a statement that the store did not write: one at a time, inside the open transaction, whose
// ends stay ours.

#include "store/sqlite/file/connection.hpp"
#include "store/tx_handle.hpp"

#include <string>
#include <vector>

namespace streamld::store::sqlite {

struct callers_result {
    std::vector<tx_handle::sql_row> rows;
    bool may_have_written = false;
};

/// Throws errc::statement for what is the caller's fault, storage_fault for what is not.
[[nodiscard]] callers_result run_callers_statement(
    connection& db, const std::string& sql, const std::vector<tx_handle::sql_value>& parameters
);

/// Temporary tables, views and triggers would live on with the connection, and meet whoever uses it
/// next. Call it inside the transaction.
void drop_temporary_objects(connection& db);

[[nodiscard]] bool has_temporary_triggers(connection& db);

} // namespace streamld::store::sqlite
