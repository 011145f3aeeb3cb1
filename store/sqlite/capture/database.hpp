#pragma once
// Installs, inspects and removes captures in a SQLite file. The triggers publish directly, in the
// application's transaction. Blocking; a connection belongs to one thread.

#include "store/capture/database.hpp"

#include <memory>
#include <string>

namespace streamld::store::sqlite {

/// The file must exist, but need not contain a store yet.
[[nodiscard]] std::unique_ptr<capture_database>
open_capture_database(const std::string& path, const capture_options& options);

} // namespace streamld::store::sqlite
