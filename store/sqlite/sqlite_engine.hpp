#pragma once
// The SQLite engine: checks requests on the caller's thread, then hands them to the writer or a
// reader thread.

#include "store/backend/backend.hpp"
#include "store/backend/observer.hpp"
#include "store/options.hpp"

#include <memory>
#include <string>

namespace streamld::store::sqlite {

[[nodiscard]] std::unique_ptr<backend>
open_sqlite_engine(const std::string& path, const open_options& options, store_observer& observer);

[[nodiscard]] std::string library_version();

} // namespace streamld::store::sqlite
