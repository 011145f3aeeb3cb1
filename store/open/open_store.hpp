#pragma once
// From a store URL to an engine; the only file that names a concrete engine.

#include "store/backend/backend.hpp"
#include "store/backend/observer.hpp"
#include "store/options.hpp"

#include <memory>
#include <string>
#include <string_view>

namespace streamld::store {

/// What is wrong with a store URL, before anything is opened; empty: nothing.
[[nodiscard]] std::string fault_of_store_url(const std::string& url);

[[nodiscard]] bool is_postgres_url(const std::string& url) noexcept;

/// The file that a SQLite URL names.
[[nodiscard]] std::string sqlite_path(std::string_view url);

/// The URL with its passwords as "***", for a log or a screen.
[[nodiscard]] std::string printable_store_url(const std::string& url);

/// Of the SQLite that this process works with, for example "3.53.2".
[[nodiscard]] std::string sqlite_version();

/// `postgres://...` or `host=... dbname=...` (as libpq has them), `sqlite:path` (`sqlite://path`, a
/// plain path). Opens, checks and migrates; throws store::error. The observer may be null, and
/// outlives the engine.
[[nodiscard]] std::unique_ptr<backend>
open_engine(const std::string& url, const open_options& options, store_observer* observer);

/// `additions`: the script that migrates an existing Postgres schema.
enum class schema_part { tables, tables_and_roles, additions };

/// The engine's schema as SQL for its own shell: what the first open of an empty database does, and
/// the roles where there are any. Empty for an engine that is not `sqlite` or `postgres`.
[[nodiscard]] std::string
schema_text(std::string_view engine, schema_part part = schema_part::tables);

} // namespace streamld::store
