#pragma once
// What the engine may know about its files without opening them: sizes and identity by stat(), the
// kind of file system by statfs(). (Closing any other descriptor of a database file would drop
// SQLite's locks.) And the one way in: prepare_database() checks that a file is ours to use, and
// brings its schema up to date.

#include "store/options.hpp"
#include "store/sqlite/file/connection.hpp"

#include <cstdint>
#include <memory>
#include <string>

namespace streamld::store::sqlite {

/// What every connection of the engine is opened with.
struct database_settings {
    std::string path; // As SQLite resolved it.
    std::chrono::milliseconds busy_timeout{10'000};
    std::int64_t wal_bytes_kept = 16 << 20; // The -wal shrinks to this when it starts over.
    std::string schema_note;                // For the log; empty: the schema is complete.
    std::string secret;                     // See engine::secret().
    bool may_migrate = true;
};

[[nodiscard]] std::uint64_t file_size(const std::string& path) noexcept;

/// A connection with our pragmas. `is_reader` ones refuse to write.
[[nodiscard]] std::unique_ptr<connection>
open_connection(const database_settings& settings, bool is_reader);
[[nodiscard]] std::unique_ptr<connection>
open_connection(const database_settings& settings, bool is_reader, patience how_long);

/// Refuses a place where no store can be: a network file system, a missing folder, one where this
/// user may not write. Looks at names and rights alone.
void require_fit_place(const std::string& path);

/// Refuses a database that this program cannot work in. Changes nothing.
void require_fit_database(connection& db, const std::string& path);

/// Opens or creates, checks, migrates. Throws store::error with a detail for the operator.
[[nodiscard]] database_settings
prepare_database(const std::string& path, const open_options& options);

} // namespace streamld::store::sqlite
