#include "store/sqlite/retention/expiry_table.hpp"

#include "store/common/copy_marks.hpp"
#include "store/sqlite/append/publish.hpp"
#include "store/sqlite/read/event_table.hpp"

#include <algorithm>
#include <chrono>

namespace streamld::store::sqlite {

namespace {

struct due_expiry {
    std::string stream; // Empty if the stream has been deleted.
    offset_t offset = 0;
    std::string owner;
};

// ?1 is the time, and ?2 is expiry_request::since_outage or NULL. A search skips only so many rows
// that wait for their writers.
constexpr const char* select_due_expiries = R"(
    SELECT stream, key
    FROM streamld_key_expiry AS x
    WHERE expires_at <= min(?1, CASE WHEN ?2 IS NULL THEN ?1 ELSE coalesce(
        (SELECT expires_at FROM streamld_key_expiry ORDER BY expires_at LIMIT 1 OFFSET 50000), ?1) END
    ) AND CASE
        WHEN ?2 IS NULL THEN 1
        WHEN key = '' THEN NOT EXISTS (SELECT 1 FROM streamld_stream WHERE id = x.stream AND created_at < (?1 - ?2) / 1000)
        ELSE (instr(owner, ' ') AND CAST(owner AS INTEGER) < ?1 - 2 * ?2) IS NOT 1
    END
    ORDER BY expires_at
    LIMIT ?3)";

std::vector<std::tuple<std::int64_t, std::string>>
find_due_expiries(connection& db, std::int64_t now, const expiry_request& request) {
    std::optional<std::int64_t> since_outage;
    if (request.since_outage) since_outage = request.since_outage->count();
    return db.all<std::tuple<std::int64_t, std::string>>(
        select_due_expiries, now, since_outage, request.limit
    );
}

// A write would promote a mirror's copy, which gets its tombstones and its end from upstream.
cached_stream* find_expirable(write_transaction& tx, const std::string& name) {
    cached_stream* const stream = tx.streams().find(name);
    if (stream == nullptr || stream->is_closed()) return nullptr;
    return find_attribute(tx.database(), stream->row.id, mirrored_attribute) ? nullptr : stream;
}

expiry_outcome publish_expired(write_transaction& tx, expiry_batch batch) {
    const expiry_batch& kept = tx.keep(std::move(batch));
    for (const auto& [place, publish] : kept.publishes) {
        append_events(tx, publish);
        if (publish.request.closes) mark_abandoned(tx.database(), tx.existing(place.first).row);
    }
    return kept.outcome;
}

} // namespace

void lease_stream(write_transaction& tx, const lease_request& request) {
    const cached_stream* const found = tx.streams().find(request.stream);
    const std::int64_t id =
        (found == nullptr ? tx.streams().create(request.stream) : *found).row.id;
    save_expiry(
        tx.database(),
        {id, {}, 0, tx.now_ms() + request.remaining.count(), std::to_string(request.owner)}
    );
}

void renew_leases(write_transaction& tx, const std::vector<lease_request>& requests) {
    constexpr const char* sql = R"(
        UPDATE streamld_key_expiry
        SET expires_at = ?4
        WHERE stream = (SELECT id FROM streamld_stream WHERE name = ?1) AND key = ?2
            AND (owner = ?3 OR key = '' AND expires_at < ?4))";
    for (const lease_request& lease : requests)
        tx.database().run(
            sql, lease.stream, lease.key, lease.owner, tx.now_ms() + lease.remaining.count()
        );
}

expiry_outcome expire_due(write_transaction& tx, const expiry_request& request) {
    constexpr const char* take = R"(
        DELETE FROM streamld_key_expiry
        WHERE stream = ?1 AND key = ?2
        RETURNING (SELECT name FROM streamld_stream WHERE id = stream), sequence, owner)";
    connection& db = tx.database();
    expiry_batch batch;
    std::size_t bytes = 0;
    for (const auto& [id, key] : find_due_expiries(db, tx.now_ms(), request)) {
        if (bytes >= expiry_batch_bytes) break;
        const due_expiry due = db.all<due_expiry>(take, id, key).at(0);
        ++batch.outcome.processed;
        bytes += due.owner.size();
        cached_stream* const stream = find_expirable(tx, due.stream);
        if (stream == nullptr) continue;
        tx.streams().merge(*stream);
        const stream_row& row = stream->row;
        if (key.empty() ||
            !newest_of_key(db, key, row.event_id(due.offset), row.event_id(stream->head())))
            batch.add(due.stream, key, due.owner);
    }
    batch.outcome.has_more =
        batch.outcome.processed == request.limit || bytes >= expiry_batch_bytes;
    return publish_expired(tx, std::move(batch));
}

bool abandon_stream(write_transaction& tx, const stream_info& expected) {
    const cached_stream* const stream = find_expirable(tx, expected.stream);
    if (stream == nullptr || stream->head() != expected.bounds.head ||
        stream->row.info.bounds.epoch != expected.bounds.epoch)
        return false;
    expiry_batch batch;
    batch.add(expected.stream, {});
    publish_expired(tx, std::move(batch));
    return true;
}

bool has_due_expiry(connection& db, const expiry_request& request) {
    const std::int64_t now =
        std::chrono::system_clock::now().time_since_epoch() / std::chrono::milliseconds(1);
    return !find_due_expiries(db, now, {1, request.since_outage}).empty();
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
