#pragma once
// Copies rows of events into pages. It reads the columns by number, straight into the page's
// memory, because a page can have 65,536 events. Any thread.

#include "store/backend/journal.hpp"
#include "store/postgres/libpq/result.hpp"

namespace streamld::store::postgres {

/// Converts the result of read_pages.sql or read_sparse_pages.sql.
[[nodiscard]] std::vector<event_page> pages_in(const result& rows);

/// Adds the result of read_ranges.sql to pages without events, one for each range.
void add_ranges(std::vector<event_page>& pages, const result& rows);

/// Converts the result of streamld.follow_journal(), which must have a row.
[[nodiscard]] journal_page journal_tail_in(const result& rows, std::int64_t after);

/// The first columns of read_journal.sql. streamld.follow_journal() has the same columns after
/// those of an event.
struct journal_row {
    std::int64_t position = 0;
    journal_kind kind = journal_kind::events;
    std::string_view stream;
    std::string_view epoch;
    offset_t after = 0;
    offset_t through = 0;
    std::optional<std::string_view> close_reason;
    // Only the last row has the journal's own state.
    std::int64_t journal_head = 0;
    std::string_view journal_epoch;
    std::string_view journal_origins;

    [[nodiscard]] journal_entry to_entry() const;
    [[nodiscard]] journal_page to_empty_page() const;
};

} // namespace streamld::store::postgres
