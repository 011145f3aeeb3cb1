#pragma once
// Finds the rows that REPLACE may delete. SQLite fires no delete trigger for them unless
// recursive_triggers is on, so a capture has to look them up before each write. Runs on the
// connection's thread.

#include "store/sqlite/file/connection.hpp"

#include <string>
#include <vector>

namespace streamld::store::sqlite {

/// Returns one SQL condition for each uniqueness constraint other than an INTEGER PRIMARY KEY. In a
/// BEFORE trigger, it selects the row `t` of the table that may conflict with the row NEW.
[[nodiscard]] std::vector<std::string>
conflict_conditions(connection& db, const std::string& table);

} // namespace streamld::store::sqlite
