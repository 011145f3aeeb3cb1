#pragma once
// Checks that the engine can use a file, and brings its schema up to date. The functions block.

#include "store/options.hpp"
#include "store/sqlite/file/database_file.hpp"

namespace streamld::store::sqlite {

/// Refuses a place where no store can be: a network file system, a missing folder, one where this
/// user may not write. Looks at names and rights alone.
void require_fit_place(const std::string& path);

/// Refuses a database that this program cannot work in. Changes nothing.
void require_fit_database(connection& db, const std::string& path);

/// Opens or creates, checks, migrates. Throws store::error with a detail for the operator.
[[nodiscard]] database_settings
prepare_database(const std::string& path, const open_options& options);

} // namespace streamld::store::sqlite
