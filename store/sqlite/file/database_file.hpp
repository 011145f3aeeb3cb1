#pragma once
// Opens the engine's connections. The size of a file comes from stat(), because closing any other
// descriptor of a database file would drop SQLite's locks.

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
    std::string secret;                     // See backend::secret().
    bool may_migrate = true;
};

[[nodiscard]] std::uint64_t file_size(const std::string& path) noexcept;

/// A connection with our pragmas. `is_reader` ones refuse to write.
[[nodiscard]] std::unique_ptr<connection>
open_connection(const database_settings& settings, bool is_reader);
[[nodiscard]] std::unique_ptr<connection>
open_connection(const database_settings& settings, bool is_reader, patience how_long);

/// Makes a small write, to test that writing works or to add a commit to the log.
void write_probe(connection& db);

} // namespace streamld::store::sqlite
