#include "store/sqlite/append/staging_merge.hpp"

#include "store/sqlite/append/event_inserter.hpp"
#include "store/sqlite/read/page_builder.hpp"

#include <algorithm>

namespace streamld::store::sqlite {

namespace {

/// Deleting this many staged rows counts as merging one event.
constexpr std::int64_t deletions_per_merge = 4;

void insert_from_staging(connection& db, const stream_row& stream) {
    // The walk finds the rows from newest to oldest, but pages fill better in ascending order.
    event_page page;
    page_builder build(page);
    std::vector<publish_key> keys;
    walk_staged(db, stream, 0, [&](const statement& row) {
        build.add(row);
        keys.push_back({build.keep(row.bytes(10)), build.keep(row.bytes(11)), row.integer(12)});
    });
    event_inserter inserter(db);
    for (std::size_t at = keys.size(); at-- > 0;)
        inserter.add(stream, page.events[at], keys[at]);
    inserter.flush();
}

struct due_stream {
    std::string name;
    std::int64_t staged_count = 0;
};

/// Returns the streams to merge if this staged event is due, or none if it has been merged.
std::vector<due_stream> streams_due_with(connection& db, std::int64_t event_id) {
    constexpr const char* owner =
        "SELECT name, staged_count FROM streamld_stream WHERE id = ?1 AND head - staged_count < ?2";
    constexpr const char* block = R"(
        SELECT name, staged_count
        FROM streamld_stream
        WHERE id >= ?1 AND id < ?2 AND staged_count BETWEEN 1 AND ?3)";
    const std::int64_t id = event_id >> offset_bits;
    auto due = db.all<due_stream>(owner, id, offset_of(event_id));
    if (due.empty() || due.front().staged_count == 0 ||
        due.front().staged_count >= staged_few_events)
        return due;
    const std::int64_t first = id - id % staged_block_streams;
    return db.all<due_stream>(block, first, first + staged_block_streams, staged_few_events - 1);
}

} // namespace

std::vector<std::size_t> staged_key_hashes(connection& db, const stream_row& stream) {
    std::vector<std::size_t> hashes;
    walk_staged(db, stream, 0, [&](const statement& row) {
        if (!row.is_null(10)) hashes.push_back(std::hash<std::string_view>()(row.bytes(10)));
    });
    return hashes;
}

void merge_staged(connection& db, stream_row& stream, const staged_copies& copies) {
    if (stream.staged_count == 0) return;
    if (copies.count() == stream.staged_count) {
        event_inserter inserter(db);
        copies.insert_into(inserter, stream);
        inserter.flush();
    } else {
        insert_from_staging(db, stream);
    }
    db.run("UPDATE streamld_stream SET staged_count = 0, last_staged = 0 WHERE id = ?1", stream.id);
    stream.staged_count = stream.last_staged = 0;
}

std::optional<std::int64_t> drain_staging(
    connection& db,
    std::int64_t events,
    std::int64_t now,
    staging_limits limits,
    const std::function<void(const std::string&)>& merge
) {
    // A row that has a predecessor was merged together with it. Such a row matters only from slot
    // ?1 on, where the drain may have to stop.
    constexpr const char* front = R"(
        SELECT slot, created_at, previous_slot, id
        FROM streamld_staged_event
        WHERE previous_slot = 0 OR slot >= ?1
        ORDER BY slot)";
    const auto newest = db.integer("SELECT max(slot) FROM streamld_staged_event").value_or(0);
    const auto first = db.integer("SELECT min(slot) FROM streamld_staged_event").value_or(1);
    const std::int64_t excess_end = newest - limits.rows() + 1;
    std::int64_t budget_end = first + events * deletions_per_merge;
    std::int64_t drained = newest;
    std::optional<std::int64_t> oldest;
    for (const auto row = db.query(front, std::min(excess_end, budget_end)); row->step();) {
        const auto [slot, created_at, previous_slot, id] =
            row->get<std::int64_t, std::int64_t, std::int64_t, std::int64_t>();
        // The age is negative if the clock was set back.
        const bool is_due = slot < excess_end || std::abs(now - created_at) >= limits.seconds();
        if (!is_due || slot >= budget_end) {
            drained = slot - 1;
            oldest = created_at;
            break;
        }
        if (previous_slot != 0) continue;
        for (const due_stream& stream : streams_due_with(db, id)) {
            budget_end -= stream.staged_count * deletions_per_merge;
            merge(stream.name);
        }
    }
    if (drained >= first) db.run("DELETE FROM streamld_staged_event WHERE slot <= ?1", drained);
    return oldest;
}

} // namespace streamld::store::sqlite
