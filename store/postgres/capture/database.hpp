#pragma once
// Installs and removes captures in a Postgres database, with the functions in this directory.
// Blocking, on a connection of its own.

#include "store/capture/database.hpp"

#include <memory>
#include <string>

namespace streamld::store::postgres {

[[nodiscard]] std::unique_ptr<capture_database>
open_capture_database(const std::string& url, const capture_options& options);

} // namespace streamld::store::postgres
