#pragma once
// What a restore does to the streams of a SQLite store. streamld_stream.change_number carries it to
// every program that shares the file: the number rises with each publishing transaction, and a
// restore lifts it by a whole life, far beyond what the lost events had reached.

#include "store/sqlite/file/connection.hpp"

#include <cstdint>

namespace streamld::store::sqlite {

inline constexpr int life_bits = 32;

/// The key in streamld_meta of the ID that watch/restore_marker.hpp describes.
inline constexpr const char* restore_marker_key = "restore_marker";

/// Which life of the store a number of streamld_stream.change_number belongs to: how many restores
/// it has seen.
[[nodiscard]] constexpr std::int64_t life_of(std::int64_t changed) noexcept {
    return changed >> life_bits;
}

/// Gives every stream and the journal a new epoch (see store/common/epoch.hpp) and begins a new
/// life, inside the caller's transaction. `newest_known`: the highest number of
/// streamld_stream.change_number that anybody may have seen in this file before the restore, where
/// that is known. The consumers of patterns keep their places. Returns the new life's first number.
std::int64_t renew_epochs(connection& db, std::int64_t newest_known = 0);

} // namespace streamld::store::sqlite
