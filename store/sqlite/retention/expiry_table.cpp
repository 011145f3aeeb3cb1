#include "store/sqlite/retention/expiry_table.hpp"

#include "store/common/expiry_batch.hpp"

#include <algorithm>
#include <chrono>

namespace streamld::store::sqlite {

void save_expiry(connection& db, const expiry_row& row) {
    constexpr const char* sql = R"(
        INSERT OR REPLACE INTO streamld_key_expiry (stream, key, sequence, expires_at, owner)
        VALUES (?1, ?2, ?3, ?4, nullif(?5, 0)))";
    db.run(sql, row.stream_id, row.key, row.offset, row.expires_at, row.owner);
}

void renew_expiry(connection& db, const lease_request& lease, std::int64_t now) {
    constexpr const char* sql = R"(
        UPDATE streamld_key_expiry
        SET expires_at = ?4
        WHERE stream = (SELECT id FROM streamld_stream WHERE name = ?1) AND key = ?2
            AND (owner = ?3 OR key = '' AND expires_at < ?4))";
    db.run(sql, lease.stream, lease.key, lease.owner, now + lease.remaining.count());
}

bool has_due_expiry(connection& db) {
    const std::int64_t now =
        std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
    return db.integer("SELECT 1 FROM streamld_key_expiry WHERE expires_at <= ?1", now).has_value();
}

std::vector<due_expiry> take_due_expiries(connection& db, std::int64_t now, std::size_t limit) {
    constexpr const char* sql = R"(
        DELETE FROM streamld_key_expiry
        WHERE (stream, key) IN (
            SELECT stream, key FROM streamld_key_expiry WHERE expires_at <= ?1 ORDER BY expires_at LIMIT ?2)
        RETURNING (SELECT name FROM streamld_stream WHERE id = stream), key, sequence)";
    std::vector<due_expiry> due;
    for (const auto row = db.query(sql, now, limit); row->step();)
        due.push_back({std::string(row->bytes(0)), std::string(row->bytes(1)), row->integer(2)});
    return due;
}

void delete_superseded_expiries(
    connection& db, const stream_row& stream, const trim_request& trim
) {
    constexpr const char* has_keys =
        "SELECT 1 FROM streamld_key_expiry WHERE stream = ?1 AND key > ''";
    static const std::string of_all_keys = R"(
        DELETE FROM streamld_key_expiry AS x
        WHERE stream = ?1 AND EXISTS (
            SELECT 1
            FROM streamld_event AS e
            WHERE e.id >> 40 = ?1 AND e.key = x.key AND e.id > (?1 << 40) + x.sequence))";
    static const std::string of_events =
        of_all_keys + " AND key IN (SELECT key FROM streamld_event WHERE id > ?2 AND id <= ?3)";
    static const std::string of_tombstones = of_all_keys + R"( AND key IN (
        SELECT key
        FROM streamld_event
        WHERE content_type = 'application/vnd.streamld.tombstone+json' AND id >> 40 = ?1 AND id > ?2 AND id <= ?3))";

    if (!db.integer(has_keys, stream.id)) return;
    const stream_bounds& bounds = stream.info.bounds;
    const std::int64_t floor = stream.event_id(bounds.floor());
    const std::int64_t last = stream.event_id(std::min(trim.through, bounds.head));
    if (trim.keep_latest)
        db.run(of_tombstones.c_str(), stream.id, stream.event_id(bounds.horizon), last);
    else if (last - floor <= trim_scan_events_max)
        db.run(of_events.c_str(), stream.id, floor, last);
    else
        db.run(of_all_keys.c_str(), stream.id);
}

} // namespace streamld::store::sqlite
