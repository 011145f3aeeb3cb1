#include "store/sqlite/read/journal_table.hpp"

#include "store/sqlite/read/deletion_runs.hpp"
#include "store/sqlite/stream_table.hpp"

#include <algorithm>
#include <map>
#include <unordered_map>

namespace streamld::store::sqlite {

namespace {

// A read with a prefix scans a sample first. If few rows match, it follows the links of the
// matching streams instead, but gives up when that has cost as much as the scan would.
constexpr std::int64_t sampled_rows = 1024;
constexpr std::int64_t scanned_rows_min = 16384;
constexpr std::int64_t scanned_rows_max = 262144;
constexpr std::int64_t scanned_rows_per_lookup = 8;

// The rows in a range of positions whose streams have the prefix ?3. ?4 includes deletions.
constexpr const char* journal_rows = R"(
    SELECT j.position, j.kind, j.stream, j.previous, j.head, s.epoch, j.previous_position,
        CASE
            WHEN j.position <= d.position THEN j.position = d.position
            WHEN j.kind = 0 THEN j.head >= s.horizon
            ELSE j.head = s.head AND s.is_closed
        END,
        s.close_reason
    FROM streamld_journal AS j
    LEFT JOIN streamld_stream AS s ON s.name = j.stream
    LEFT JOIN streamld_deleted AS d ON d.name = j.stream
    WHERE j.position > ?1 AND j.position <= ?2 AND j.stream >= ?3 AND j.stream < ?3 || x'FF'
        AND (?4 OR j.kind <> 2)
    ORDER BY j.position)";

bool is_live_row(const statement& row) {
    return row.integer(7) != 0;
}

journal_entry entry_without_epoch(const statement& row) {
    journal_entry entry;
    entry.position = row.integer(0);
    entry.kind = static_cast<journal_kind>(row.integer(1));
    entry.stream = row.bytes(2);
    entry.after = row.integer(3);
    entry.through = row.integer(4);
    return entry;
}

journal_entry entry_of_row(const statement& row) {
    journal_entry entry = entry_without_epoch(row);
    if (entry.kind != journal_kind::deletion) entry.epoch = row.bytes(5);
    entry.is_abandoned = entry.kind == journal_kind::end && !row.is_null(8);
    return entry;
}

/// Converts the rows of a long page, and looks up each stream only until it has a live row of
/// events. Its later rows of events are live too.
struct stream_memo {
    static constexpr std::size_t entries_min = 513;
    static constexpr const char* rows = R"(
        SELECT position, kind, stream, previous, head
        FROM streamld_journal
        WHERE position > ?1 AND position <= ?2 AND stream >= ?3 AND stream < ?3 || x'FF' AND (?4 OR kind <> 2)
        ORDER BY position)";

    connection& db;
    std::unordered_map<std::string, std::string> epochs = {};

    std::optional<journal_entry> live_entry(const statement& row) {
        journal_entry entry = entry_without_epoch(row);
        const bool names_events = entry.kind == journal_kind::events;
        if (const auto known = epochs.find(entry.stream); names_events && known != epochs.end()) {
            entry.epoch = known->second;
            return entry;
        }
        const auto joined = db.query(journal_rows, entry.position - 1, entry.position, "", true);
        if (!joined->step() || !is_live_row(*joined)) return std::nullopt;
        if (names_events) epochs.emplace(entry.stream, joined->bytes(5));
        return entry_of_row(*joined);
    }
};

/// Divides the next `rows` rows of the journal into ranges, with or without the runs of deletions.
struct range_cursor {
    connection& db;
    std::int64_t position; // The end of the previous range.
    std::int64_t last;
    std::int64_t rows;
    bool with_runs;

    std::optional<position_range> next() {
        constexpr const char* nth_row = R"(
            SELECT position FROM streamld_journal WHERE position > ?1 AND position <= ?2 ORDER BY position LIMIT 1 OFFSET ?3)";
        constexpr const char* count_rows =
            "SELECT count(*) FROM streamld_journal WHERE position > ?1 AND position <= ?2";
        if (rows <= 0 || position >= last) return std::nullopt;
        auto run = with_runs ? std::nullopt : next_deletion_run(db, position);
        if (run && run->after <= position) {
            position = std::min(run->through, last);
            run = next_deletion_run(db, run->through);
        }
        const std::int64_t after = position;
        position = run ? std::clamp(run->after, after, last) : last;
        const auto end =
            position - after > rows ? db.integer(nth_row, after, position, rows - 1) : std::nullopt;
        if (end) {
            position = *end;
            rows = 0;
        } else if (position < last) {
            rows -= scanned_rows_per_lookup + db.integer(count_rows, after, position).value_or(0);
        }
        return position_range{after, position};
    }
};

/// Extends the page by scanning up to `rows` rows. Returns true if it is full or at the head.
bool scan_journal(
    stream_memo& memo, const journal_request& request, std::int64_t rows, journal_page& page
) {
    connection& db = memo.db;
    range_cursor ranges{db, page.scanned, page.head, rows, request.wants_deletions};
    const bool is_long = request.entries_max >= stream_memo::entries_min;
    const char* const sql = is_long ? stream_memo::rows : journal_rows;
    if (is_long)
        page.entries.reserve(std::min<std::size_t>(request.entries_max, page.entries.size() + rows)
        );
    while (const auto range = ranges.next()) {
        const auto row =
            db.query(sql, range->after, range->through, request.prefix, request.wants_deletions);
        while (row->step()) {
            if (!is_long && !is_live_row(*row)) continue;
            auto entry = is_long ? memo.live_entry(*row) : entry_of_row(*row);
            if (!entry) continue;
            if (page.entries.size() == request.entries_max) {
                page.scanned = page.entries.back().position;
                return true;
            }
            page.entries.push_back(std::move(*entry));
        }
    }
    page.scanned = ranges.position;
    return page.entries.size() == request.entries_max || page.scanned == page.head;
}

/// Finds the first `entries_max` entries in a range of positions by following each stream's links.
struct linked_search {
    connection& db;
    std::int64_t after;
    std::int64_t through; // Falls to the last entry once there are too many.
    std::size_t entries_max;
    std::int64_t lookups_left;
    bool with_deletions;
    std::map<std::int64_t, journal_entry> entries = {};

    /// Returns false if the search ran out of lookups.
    bool run(const std::string& name, bool is_prefix = true) {
        constexpr const char* sql = R"(
            SELECT name, last_position FROM streamld_stream WHERE name BETWEEN ?1 AND ?2
            UNION ALL
            SELECT NULL, position FROM streamld_deleted WHERE ?3 AND name BETWEEN ?1 AND ?2)";
        const std::string last_name = is_prefix ? name + '\xff' : name;
        for (const auto row = db.query(sql, name, last_name, with_deletions);
             --lookups_left > 0 && row->step();) {
            const std::int64_t last = row->integer(1);
            if (row->is_null(0))
                walk_back(last, std::max(after, last - 1));
            else
                walk_stream(row->bytes(0), last);
        }
        return lookups_left > 0;
    }

    void complete(journal_page& page) {
        for (auto& [position, entry] : entries)
            page.entries.push_back(std::move(entry));
        page.scanned = through;
    }

    // Links point backward, so each step jumps to the next indexed row and walks back from there.
    void walk_stream(std::string_view name, std::int64_t last) {
        constexpr const char* next_indexed = R"(
            SELECT min(position)
            FROM streamld_journal
            WHERE stream = ?1 AND previous >> 7 < head >> 7 AND position > ?2)";
        for (std::int64_t done = after; done < std::min(last, through) && lookups_left > 0;) {
            const std::int64_t next = db.integer(next_indexed, name, done).value_or(last);
            walk_back(next, std::exchange(done, next));
        }
    }

    void walk_back(std::int64_t position, std::int64_t stop) {
        while (position > stop && --lookups_left > 0) {
            const auto row = db.query(journal_rows, position - 1, position, "", true);
            // If a row is dead or deleted, so are the earlier rows of its stream.
            if (!row->step() || !is_live_row(*row)) return;
            if (position <= through) add(entry_of_row(*row));
            position = row->integer(6);
        }
    }

    void add(journal_entry entry) {
        const std::int64_t position = entry.position;
        entries.emplace(position, std::move(entry));
        if (entries.size() <= entries_max) return;
        entries.erase(std::prev(entries.end()));
        through = entries.rbegin()->first;
    }
};

/// Returns false if the request names no streams, or if a scan is cheaper.
bool read_wanted_streams(connection& db, const journal_request& request, journal_page& page) {
    if (request.wanted_streams.empty() && request.wanted_prefixes.empty()) return false;
    const std::int64_t lookups =
        std::min(page.head - request.after, scanned_rows_max / scanned_rows_per_lookup);
    linked_search search{
        db, request.after, page.head, request.entries_max, lookups, request.wants_deletions};
    for (const std::string& stream : request.wanted_streams)
        if (!search.run(stream, false)) return false;
    for (const std::string& prefix : request.wanted_prefixes)
        if (!search.run(prefix)) return false;
    search.complete(page);
    return true;
}

/// Deletes the dead rows and updates the runs. Returns the number of rows that it examined.
std::int64_t sweep_range(connection& db, position_range range) {
    std::vector<position_range> dead;
    std::int64_t rows = 0;
    bool is_dead = false;
    bool has_deletion = false;
    for (const auto row = db.query(journal_rows, range.after, range.through, "", true); row->step();
         ++rows) {
        has_deletion |= static_cast<journal_kind>(row->integer(1)) == journal_kind::deletion;
        const bool follows_dead_row = std::exchange(is_dead, !is_live_row(*row));
        if (!is_dead) continue;
        if (!follows_dead_row) dead.push_back({row->integer(0) - 1});
        dead.back().through = row->integer(0);
    }
    for (const auto& [after, through] : dead)
        db.run(
            "DELETE FROM streamld_journal WHERE position > ?1 AND position <= ?2", after, through
        );
    // The dead rows may have separated two runs.
    const auto run = dead.empty() ? std::nullopt : next_deletion_run(db, range.after);
    if (has_deletion || (run && run->after <= range.through)) record_deletion_runs(db, range);
    return rows;
}

} // namespace

std::int64_t journal_head(connection& db) {
    return db.integer("SELECT max(position) FROM streamld_journal").value_or(0);
}

journal_page read_journal(connection& db, const journal_request& request) {
    journal_page page;
    page.epoch = find_meta(db, "journal_epoch");
    page.origins = find_meta(db, "journal_origins");
    page.head = journal_head(db);
    page.scanned = request.after;
    if (request.entries_max == 0 || request.after >= page.head) return page;
    if (read_wanted_streams(db, request, page)) return page;
    stream_memo memo{db};
    if (scan_journal(memo, request, sampled_rows, page)) return page;

    const std::size_t missing = request.entries_max - page.entries.size();
    const auto wanted = static_cast<std::int64_t>(std::min<std::size_t>(missing, scanned_rows_max));
    const std::int64_t rows_to_fill =
        page.entries.empty() ? scanned_rows_max : wanted * sampled_rows / std::ssize(page.entries);
    const std::int64_t rows =
        request.prefix.empty()
            ? 0
            : std::min({rows_to_fill, page.head - page.scanned, scanned_rows_max});
    linked_search search{
        db,
        page.scanned,
        page.head,
        missing,
        rows / scanned_rows_per_lookup,
        request.wants_deletions};
    if (rows_to_fill > 2 * wanted && search.run(request.prefix))
        search.complete(page);
    else
        scan_journal(memo, request, std::max(rows, scanned_rows_min), page);
    return page;
}

void add_journal_entry(connection& db, const journal_entry& entry) {
    constexpr const char* sql =
        "INSERT INTO streamld_add_entry VALUES (nullif(?1, 0), ?2, ?3, ?4, ?5)";
    const auto kind = static_cast<int>(entry.kind);
    db.run(sql, entry.position, entry.stream, entry.after, entry.through, kind);
}

std::int64_t sweep_journal(connection& db, std::int64_t after, std::int64_t rows, bool with_runs) {
    const std::int64_t last = journal_head(db) - 1; // The newest row must stay.
    range_cursor to_end{db, after, last, rows, with_runs};
    while (const auto range = to_end.next())
        rows -= sweep_range(db, *range);
    if (to_end.position < last || rows <= 0) return to_end.position;
    range_cursor from_start{db, 0, std::min(after, last), rows, with_runs};
    while (const auto range = from_start.next())
        sweep_range(db, *range);
    return from_start.position;
}

} // namespace streamld::store::sqlite
