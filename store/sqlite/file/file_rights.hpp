#pragma once
// Who may write a database and its folder: the mode of a new file, and what to tell a user who
// lacks the right.

#include <string>

namespace streamld::store::sqlite {

/// "." where the path names none.
[[nodiscard]] std::string folder_of_file(const std::string& path);

/// Makes an empty database file, unless there is one, for its owner and, as far as the umask
/// allows, its group. SQLite would use 0644, and gives -wal and -shm the mode of the database. A
/// failure is left to SQLite, which fails for the same reason.
void make_shareable_file(const std::string& path) noexcept;

/// This follows the database's name in that of its marker file; see watch/marker_file.hpp.
inline constexpr const char* marker_suffix = "-seen";

/// Names each of the database, its -wal and its -shm that this process may not write, with its
/// owner and the command that gives the right. If a mount or the directory blocks them all, it
/// names that instead. Empty if none is forbidden.
[[nodiscard]] std::string missing_file_rights(const std::string& path);

/// The same, or else for the database's folder.
[[nodiscard]] std::string missing_right(const std::string& path);

} // namespace streamld::store::sqlite
