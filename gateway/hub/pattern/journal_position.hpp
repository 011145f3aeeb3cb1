#pragma once
// A reader's place in any set of streams: one in the store's journal (store/backend/journal.hpp).
// Clients see it as a short text that they do not look into. Values; any thread.

#include "store/event.hpp"
#include "store/transfer/journal_origins.hpp"

#include <compare>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace streamld {

/// Behind an entry, or behind one of the events that it names.
struct journal_place {
    std::int64_t entry = 0;
    store::offset_t sequence = store::offset_max;
    // Set while a table reader loads the table as of `entry`, in the order of the streams' names.
    // It has the rows of this stream through `sequence`. The name is empty before the first stream.
    std::optional<std::string> table_stream = {};

    [[nodiscard]] bool is_inside_entry() const noexcept { return sequence != store::offset_max; }

    friend bool operator==(const journal_place&, const journal_place&) = default;

    friend std::strong_ordering operator<=>(const journal_place& a, const journal_place& b) {
        if (a.entry != b.entry) return a.entry <=> b.entry;
        if (a.table_stream == b.table_stream) return a.sequence <=> b.sequence;
        if (a.table_stream && b.table_stream) return *a.table_stream <=> *b.table_stream;
        return a.table_stream ? std::strong_ordering::less : std::strong_ordering::greater;
    }
};

struct journal_position {
    std::string epoch; // The journal's. Empty: the beginning of any.
    journal_place place;
    // The head when its reader began. That reader has seen nothing of streams that were deleted by
    // then, and is not told of them.
    std::int64_t began = 0;
    // The stores that this one was imported from. The text of a position among the imported entries
    // has the epoch of the last one, so it stays valid if the streams move again.
    store::journal_origins origins = {};
    // Up to `began`, the reader skips events that are older than this, in milliseconds since 1970.
    std::int64_t since = 0;
    bool allows_lost_rows = false; // While a table loads: its reader knows that it is partial.
};

/// Converts a position that one of the origins of `head` has issued to the journal of `head`.
void adopt_position(journal_position& position, const journal_position& head);

/// `<epoch>-<entry>`, with `.<sequence>` inside an entry, and with `~<began>` while that lies
/// ahead. `_<since>` can follow that. A place in a table ends with `~~<stream in base64url>`.
/// There, `~0` stands for allows_lost_rows.
[[nodiscard]] std::string position_text(const journal_position& position);

/// That form, or `0` for the beginning.
[[nodiscard]] std::optional<journal_position> parse_position(std::string_view text);

/// Returns the place of a saved position, or nothing unless the journal has it.
[[nodiscard]] std::optional<journal_place>
resolve_position(const store::journal_page& journal, std::string_view text);

} // namespace streamld
