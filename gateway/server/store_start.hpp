#pragma once
// Opens the gateway's store, and says in the log what is being waited for.

#include "config/config.hpp"
#include "store/backend/backend.hpp"
#include "store/backend/observer.hpp"

#include <boost/system/error_code.hpp>

#include <memory>
#include <string_view>

namespace streamld::app {

/// A command that only reads a store sets this variable for its own gateway. It is not a setting.
inline constexpr const char* private_reader_variable = "streamld_private_reader";

/// Blocks until it is open; the service manager is told that this may take long. Throws
/// store::error.
[[nodiscard]] std::unique_ptr<store::backend>
open_store(const config& settings, store::store_observer& observer);

/// Returns a watch that logs the progress of a migration at its start, and then every few seconds.
[[nodiscard]] store::job_watch make_migration_logger();

} // namespace streamld::app
