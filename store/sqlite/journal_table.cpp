#include "store/sqlite/journal_table.hpp"

#include "store/sqlite/journal_queries.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

constexpr std::int64_t journal_rows_a_read = 16384;
constexpr std::int64_t unsaved_rows_max = 8192; // Saving the place costs a commit one more page.

bool is_live_row(const statement& row) {
    return row.integer(6) != 0;
}

journal_entry entry_of_row(const statement& row) {
    journal_entry entry;
    entry.position = row.integer(0);
    entry.kind = static_cast<journal_kind>(row.integer(1));
    entry.stream = row.bytes(2);
    entry.after = row.integer(3);
    entry.through = row.integer(4);
    if (entry.kind != journal_kind::deletion) entry.epoch = row.bytes(5);
    return entry;
}

} // namespace

journal_table::journal_table(connection& db) noexcept
    : db_(db), journal_head_(db, queries::journal_head), journal_skip_(db, queries::journal_skip),
      journal_rows_(db, queries::journal_rows),
      delete_journal_rows_(db, queries::delete_journal_rows),
      save_journal_sweep_(db, queries::save_journal_sweep) {}

journal_page journal_table::bounds() {
    auto& query = journal_head_.get();
    const row_scope scope(query);
    query.step();
    journal_page page;
    page.epoch = query.bytes(0);
    page.head = query.integer(1);
    return page;
}

// The position so many rows behind `after`, but at most `last`.
std::int64_t journal_table::skip(std::int64_t after, std::int64_t rows, std::int64_t last) {
    if (last - rows <= after) return last;
    auto& query = journal_skip_.get().bind(1, after).bind(2, rows);
    const row_scope scope(query);
    return query.step() ? std::min(query.integer(0), last) : last;
}

journal_page journal_table::read(const journal_request& request) {
    journal_page page = bounds();
    page.scanned = request.after;
    if (request.entries_max == 0 || request.after >= page.head) return page;
    page.scanned = skip(request.after, journal_rows_a_read, page.head);
    auto& query = journal_rows_.get();
    query.bind(1, request.after).bind(2, page.scanned).bind_text(3, request.prefix);
    const row_scope scope(query);
    while (query.step()) {
        if (!is_live_row(query)) continue;
        if (page.entries.size() == request.entries_max) {
            page.scanned = page.entries.back().position;
            break;
        }
        page.entries.push_back(entry_of_row(query));
    }
    return page;
}

void journal_table::sweep(std::int64_t rows) {
    if (swept_ < 0) swept_ = db_.integer_of(queries::find_journal_sweep);
    const std::int64_t last = bounds().head - 1; // The newest row keeps the count of positions.
    const std::int64_t began = std::min(swept_, last);
    const std::int64_t left = rows - sweep_through(skip(swept_, rows, last));
    if (left > 0) {
        swept_ = 0;
        sweep_through(skip(0, left, began));
    }
    unsaved_rows_ += rows;
    if (unsaved_rows_ >= unsaved_rows_max) save_sweep();
}

// Returns how many rows it looked at.
std::int64_t journal_table::sweep_through(std::int64_t through) {
    std::vector<std::pair<std::int64_t, std::int64_t>> dead; // From and to; they come in runs.
    std::int64_t rows = 0;
    {
        auto& query = journal_rows_.get().bind(1, swept_).bind(2, through).bind_text(3, "");
        const row_scope scope(query);
        for (bool is_in_run = false; query.step(); ++rows) {
            const bool was_in_run = std::exchange(is_in_run, !is_live_row(query));
            if (!is_in_run) continue;
            if (!was_in_run) dead.emplace_back().first = query.integer(0);
            dead.back().second = query.integer(0);
        }
    }
    for (const auto& [first, last] : dead)
        delete_journal_rows_.get().bind(1, first).bind(2, last).run();
    swept_ = through;
    return rows;
}

void journal_table::save_sweep() {
    if (std::exchange(unsaved_rows_, 0) > 0) save_journal_sweep_.get().bind(1, swept_).run();
}

} // namespace streamld::store::sqlite
