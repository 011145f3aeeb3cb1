#pragma once
// The file STORE-seen, which has the newest publish that a gateway has seen. It also contains its
// own birth time, which tells it from a copy. Inode numbers and other times change at a remount or
// a chown, so they are not used. Each write creates a new file, because a copy over an existing
// file keeps that file's birth time. The functions block; any thread.

#include "store/sqlite/watch/restore_detector.hpp"

#include <string>

namespace streamld::store::sqlite {

enum class marker_state {
    missing,
    unreadable, // Also after a power cut during a write. It proves nothing.
    copied,
    original,
};

struct marker_file {
    marker_state state = marker_state::missing;
    std::string id = {};
    newest_publish publish = {};
};

[[nodiscard]] std::string new_marker_id();

/// `store` is the path of the database, without symbolic links.
[[nodiscard]] marker_file read_marker(const std::string& store);

/// Replaces the file atomically. Throws std::system_error.
void write_marker(const std::string& store, const marker_file& marker, bool is_durable);

/// False if the database is mounted by itself, as in a container, and so outlives its directory.
[[nodiscard]] bool can_have_marker(const std::string& store);

} // namespace streamld::store::sqlite
