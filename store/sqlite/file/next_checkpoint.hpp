#pragma once
// Which checkpoint the log needs. Pure.

#include <cstdint>
#include <optional>

namespace streamld::store::sqlite {

enum class checkpoint_kind {
    none,
    passive,  // Copies what it can, and disturbs nobody.
    restart,  // Waits for the readers, so that the log starts over.
    truncate, // The same, and the file gives back its space.
};

/// In bytes.
struct log_limits {
    std::uint64_t small = 0;   // So much may stay in a log that grows slowly.
    std::uint64_t kept = 0;    // So much the file should have.
    std::uint64_t longest = 0; // So much it may have.
};

struct log_state {
    std::uint64_t size = 0;         // Of the file, in bytes.
    std::uint64_t settled_size = 0; // The same when there was nothing left to do.
    bool is_idle = false;           // The writer has added little or nothing to the log.
    bool has_resting_pages = false; // Nobody has committed for a second, and pages are uncopied.
    // Bytes in use behind the passive checkpoint of this turn; absent before it.
    std::optional<std::uint64_t> used;
};

[[nodiscard]] checkpoint_kind
next_checkpoint(const log_state& log, const log_limits& limits) noexcept;

} // namespace streamld::store::sqlite
