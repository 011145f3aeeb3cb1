#include "store/sqlite/read/deletion_runs.hpp"

#include <algorithm>
#include <vector>

namespace streamld::store::sqlite {

namespace {

// Scanning a shorter run costs about as much as jumping over it.
constexpr std::int64_t run_rows_min = 64;

void delete_runs_within(connection& db, position_range range) {
    constexpr const char* sql = R"(
        DELETE FROM streamld_meta
        WHERE key BETWEEN printf('deletion_run.%019d', ?1) AND printf('deletion_run.%019d', ?2) AND value + 0 >= ?1)";
    db.run(sql, range.after, range.through);
}

/// Merges the run with those that it overlaps or touches.
void add_run(connection& db, position_range run) {
    for (const std::int64_t end : {run.after, run.through}) {
        const auto other = next_deletion_run(db, end - 1);
        if (!other || other->after > end) continue;
        if (other->after <= run.after && other->through >= run.through) return;
        run = {std::min(run.after, other->after), std::max(run.through, other->through)};
    }
    delete_runs_within(db, run);
    constexpr const char* sql =
        "REPLACE INTO streamld_meta (key, value) VALUES (printf('deletion_run.%019d', ?2), ?1)";
    db.run(sql, run.after, run.through);
}

} // namespace

std::optional<position_range> next_deletion_run(connection& db, std::int64_t after) {
    constexpr const char* sql = R"(
        SELECT value, substr(key, -19)
        FROM streamld_meta
        WHERE key > printf('deletion_run.%019d', ?1) AND key < 'deletion_run/'
        ORDER BY key
        LIMIT 1)";
    return db.first<position_range>(sql, after);
}

// The scan includes run_rows_min more rows on each side, because the range can be very short.
void record_deletion_runs(connection& db, position_range range) {
    constexpr const char* earlier_row = R"(
        SELECT position FROM streamld_journal WHERE position <= ?1 ORDER BY position DESC LIMIT 1 OFFSET ?2)";
    constexpr const char* later_rows =
        "SELECT position, kind = 2 FROM streamld_journal WHERE position > ?1 ORDER BY position";
    position_range scanned{db.integer(earlier_row, range.after, run_rows_min).value_or(0)};
    std::vector<position_range> runs;
    std::int64_t run_after = scanned.after;
    std::int64_t run_rows = 0;
    std::int64_t margin = run_rows_min;
    for (const auto row = db.query(later_rows, scanned.after); margin > 0 && row->step();) {
        const auto [position, is_deletion] = row->get<std::int64_t, bool>();
        scanned.through = position;
        if (scanned.through > range.through) --margin;
        run_rows = is_deletion ? run_rows + 1 : 0;
        if (run_rows == 0) run_after = scanned.through;
        if (run_rows == run_rows_min) runs.push_back({run_after});
        if (run_rows >= run_rows_min) runs.back().through = scanned.through;
    }
    delete_runs_within(db, scanned);
    for (const position_range& run : runs)
        add_run(db, run);
}

} // namespace streamld::store::sqlite
