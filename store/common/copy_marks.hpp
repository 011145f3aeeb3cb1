#pragma once
// What a store records about the streams that a mirror has copied into it. Each engine's schema
// uses the same names. Exports omit all of it. Constants and pure functions.

#include "store/event.hpp"

#include <string>
#include <string_view>

namespace streamld::store {

/// Marks a copy: a stream that a mirror has written, and may therefore delete or rewind. The value
/// identifies the upstream store, or is "true" if that is unknown. The first local publish or close
/// promotes the copy: it removes this attribute and gives the stream a new epoch.
inline constexpr char mirrored_attribute[] = "streamld.mirrored";

/// Set when one stream gets a new epoch and keeps its events. The value is the old epoch. If a copy
/// has adopted upstream's epoch, a space and the copy's head at that moment follow.
inline constexpr char previous_epoch_attribute[] = "streamld.previous_epoch";

/// This prefix and a stream name are the key of a note that holds the epoch of a deleted copy.
inline constexpr char deleted_copy_note[] = "deleted_copy:";

[[nodiscard]] std::string adoption_record(const std::string& previous_epoch, offset_t head);

/// True if `record`, a value of previous_epoch_attribute, says that the events up to `position` are
/// the same in `epoch` and in the stream's current epoch.
[[nodiscard]] bool
is_shared_history(std::string_view record, const std::string& epoch, offset_t position);

} // namespace streamld::store
