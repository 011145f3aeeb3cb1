#pragma once
// A stream's epoch names one life of its numbers: 16 lower-case hex digits, random. Where the store
// is put back to an earlier state, numbers are given a second time, so each stream gets a new
// epoch.

#include <string_view>

namespace streamld::store {

/// What the epochs of a restore begin with. Of the first epochs one in 16 million does, too, which
/// only makes its stream's entity tags longer.
inline constexpr std::string_view renewed_epoch_prefix = "000000";

/// True: the stream was there before the store's last restore, so its numbers may have had other
/// events.
[[nodiscard]] constexpr bool is_renewed(std::string_view epoch) noexcept {
    return epoch.starts_with(renewed_epoch_prefix);
}

} // namespace streamld::store
