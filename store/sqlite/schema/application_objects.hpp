#pragma once
// Finds the triggers and views of an application that a change of streamld's schema breaks. SQLite
// reports such a fault only when the application next uses them. Runs on the connection's thread.

#include "store/sqlite/file/connection.hpp"

#include <map>
#include <string>

namespace streamld::store::sqlite {

/// Compiles each of the application's triggers and views that mentions streamld, without running
/// it. Returns SQLite's error for those that fail, by "trigger NAME" or "view NAME".
[[nodiscard]] std::map<std::string, std::string> find_broken_objects(connection& db);

} // namespace streamld::store::sqlite
