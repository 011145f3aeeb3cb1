#pragma once
// Finds the heads that streams had at an earlier position of the journal. A stream's first entry
// after that position records its head before the entry.

#include "hub/pattern/journal_slice.hpp"

#include <optional>
#include <span>
#include <string_view>

namespace streamld {

/// Never ends within a UTF-8 character, because Postgres rejects such text.
[[nodiscard]] std::string_view common_prefix(std::string_view first, std::string_view last);

/// Lowers the head of each stream to its value at the entry of `at`. The streams must be sorted by
/// name, and must have been read after that entry was committed. If the following events have been
/// trimmed, a head stays higher, but precedes the entry that reports the trim. Returns whether the
/// journal still has the position. Throws store::error.
boost::asio::awaitable<store::verdict> rewind_heads(
    store::log_reader& log,
    const hub_limits& limits,
    journal_position at,
    std::span<store::stream_info> streams,
    std::optional<search_timer> timer
);

} // namespace streamld
