#pragma once
// The statements about streams, events and consumers; the others are in *_queries.hpp. Ids of
// events are packed: stream id * 2^40 + offset.

#include "store/event.hpp"

#include <cstdint>

namespace streamld::store::sqlite {

inline constexpr int offset_bits = 40;
inline constexpr std::int64_t stream_offset_max = (std::int64_t{1} << offset_bits) - 1;
inline constexpr std::int64_t stream_id_max = (std::int64_t{1} << 23) - 1;

[[nodiscard]] constexpr std::int64_t packed_id(std::int64_t stream_id, offset_t offset) noexcept {
    return (stream_id << offset_bits) + offset;
}

[[nodiscard]] constexpr offset_t offset_of(std::int64_t event_id) noexcept {
    return event_id & stream_offset_max;
}

namespace queries {

// One stream by its name.
inline constexpr const char* find_stream = R"(
SELECT id, epoch, head, horizon, created_at, last_event_at, changed
FROM streamld_stream
WHERE name = ?1)";

// Names in byte order from ?1 on, without ?2; the caller stops where the prefix ends. Of two lower
// bounds SQLite would seek one only, and read through all names up to the other.
inline constexpr const char* list_streams = R"(
SELECT name, epoch, head, horizon, created_at, last_event_at, changed
FROM streamld_stream
WHERE name >= ?1 AND name <> ?2
ORDER BY name
LIMIT ?3)";

// Nothing where no id up to ?3 is left.
inline constexpr const char* create_stream = R"(
INSERT INTO streamld_stream (id, name, epoch, created_at)
SELECT id, ?1, lower(hex(randomblob(8))), ?2
FROM streamld_next_id
WHERE id <= ?3)";

// The head and time of one stream at the end of a group of publishes. It must not name the horizon:
// see additions/0004_closing.sql. OR FAIL: see insert_events.
inline constexpr const char* update_stream = R"(
UPDATE OR FAIL streamld_stream
SET head = ?2, changed = ?3, last_event_at = ?4
WHERE id = ?1)";

// See end_mark.hpp.
inline constexpr const char* end_stream = R"(
UPDATE streamld_stream
SET created_at = created_at + 0.5
WHERE id = ?1 AND typeof(created_at) = 'integer')";

// A trim moves the horizon only; it must not look like a publish to the watchers.
inline constexpr const char* update_horizon = R"(
UPDATE streamld_stream
SET horizon = ?2
WHERE id = ?1)";

// The newest of the numbers that say what changed.
inline constexpr const char* newest_change = R"(
SELECT coalesce(
    (SELECT max(changed) FROM streamld_stream),
    (SELECT value FROM streamld_meta WHERE key = 'changed')))";

// The stream that was published to last, and the time of its newest event.
inline constexpr const char* newest_publish = R"(
SELECT s.changed, s.id, s.epoch, s.head, e.created_at, s.name
FROM streamld_stream AS s
LEFT JOIN streamld_event AS e ON e.id = (s.id << 40) + s.head
ORDER BY s.changed DESC
LIMIT 1)";

// The same event later, by its stream's id and its own.
inline constexpr const char* known_publish = R"(
SELECT s.epoch, s.head, s.horizon, e.created_at
FROM streamld_stream AS s
LEFT JOIN streamld_event AS e ON e.id = ?2
WHERE s.id = ?1)";

// A restore: another epoch for each stream, and a number that every program that watches takes for
// news.
inline constexpr const char* renew_epochs = R"(
UPDATE streamld_stream
SET epoch = ?1 || lower(hex(randomblob(5))), changed = ?2)";

// Before renew_epochs: see additions/0008_deletion.sql.
inline constexpr const char* renew_journal = R"(
INSERT OR REPLACE INTO streamld_meta (key, value)
VALUES ('changed', ?1), ('journal_epoch', lower(hex(randomblob(8)))))";

// What the watcher asks after somebody's commit.
inline constexpr const char* changed_streams = R"(
SELECT name, head, changed, id, epoch, horizon, created_at
FROM streamld_stream
WHERE changed > ?1
ORDER BY changed
LIMIT ?2)";

// ?2, here and below: see check_mark.hpp.
inline constexpr const char* insert_event = R"(
INSERT INTO streamld_event (id, created_at, is_snapshot, is_checked, content_type, key, payload)
VALUES (?3, ?1, ?4, ?2, ?5, ?6, ?7))";

// The same for up to 16 events: a row without an id is none. OR FAIL spares SQLite what it would
// need to undo this statement alone; whoever runs it gives up the transaction.
inline constexpr const char* insert_events = R"(
INSERT OR FAIL INTO streamld_event (id, created_at, is_snapshot, is_checked, content_type, key, payload)
SELECT column1, ?1, column2, ?2, column3, column4, column5
FROM (
    VALUES
        (?, ?, ?, ?, ?), (?, ?, ?, ?, ?), (?, ?, ?, ?, ?), (?, ?, ?, ?, ?),
        (?, ?, ?, ?, ?), (?, ?, ?, ?, ?), (?, ?, ?, ?, ?), (?, ?, ?, ?, ?),
        (?, ?, ?, ?, ?), (?, ?, ?, ?, ?), (?, ?, ?, ?, ?), (?, ?, ?, ?, ?),
        (?, ?, ?, ?, ?), (?, ?, ?, ?, ?), (?, ?, ?, ?, ?), (?, ?, ?, ?, ?)
)
WHERE column1 IS NOT NULL)";

// A page of everything.
inline constexpr const char* read_events = R"(
SELECT id, created_at, is_snapshot, is_checked, content_type, key, payload
FROM streamld_event
WHERE id > ?1 AND id <= ?2
ORDER BY id
LIMIT ?3)";

// A page of one key.
inline constexpr const char* read_key = R"(
SELECT id, created_at, is_snapshot, is_checked, content_type, key, payload
FROM streamld_event
WHERE id >> 40 = ?1 >> 40 AND key = ?4 AND id > ?1 AND id <= ?2
ORDER BY id
LIMIT ?3)";

inline constexpr const char* read_event = R"(
SELECT id, created_at, is_snapshot, is_checked, content_type, key, payload
FROM streamld_event
WHERE id = ?1)";

// The key before ?2 in the stream ?1, with its newest event: one seek.
inline constexpr const char* previous_key = R"(
SELECT id, key
FROM streamld_event
WHERE id >> 40 = ?1 AND key < ?2
ORDER BY key DESC, id DESC
LIMIT 1)";

inline constexpr const char* keys_backwards = R"(
SELECT id, key
FROM streamld_event
WHERE id > ?1 AND id <= ?2 AND key IS NOT NULL
ORDER BY id DESC)";

// When one event was stored.
inline constexpr const char* event_moment = R"(
SELECT created_at, is_checked
FROM streamld_event
WHERE id = ?1)";

// One event, for the comparison with a repeated publish.
inline constexpr const char* find_event = R"(
SELECT content_type, key, payload, is_snapshot
FROM streamld_event
WHERE id = ?1)";

// The last ?3 matching events' oldest: where `last=` with a key begins.
inline constexpr const char* nth_last_of_key = R"(
SELECT id
FROM streamld_event
WHERE id >> 40 = ?1 >> 40 AND key = ?4 AND id > ?1 AND id <= ?2
ORDER BY id DESC
LIMIT 1 OFFSET ?3)";

inline constexpr const char* newest_snapshot = R"(
SELECT id
FROM streamld_event
WHERE is_snapshot = 1 AND id > ?1 AND id <= ?2
ORDER BY id DESC
LIMIT 1)";

// The newest snapshot among one key's events: snapshots are few beside a key's events, or the other
// way round; SQLite picks the index.
inline constexpr const char* newest_snapshot_of_key = R"(
SELECT id
FROM streamld_event
WHERE is_snapshot = 1 AND id >> 40 = ?1 >> 40 AND key = ?3 AND id > ?1 AND id <= ?2
ORDER BY id DESC
LIMIT 1)";

inline constexpr const char* find_consumer = R"(
SELECT saved
FROM streamld_consumer
WHERE stream = ?1 AND name = ?2)";

inline constexpr const char* list_consumers = R"(
SELECT name, saved
FROM streamld_consumer
WHERE stream = ?1
ORDER BY name)";

inline constexpr const char* consumers_by_lag = R"(
SELECT s.name, c.name, c.saved, s.head, s.horizon
FROM streamld_consumer AS c
JOIN streamld_stream AS s ON s.id = c.stream
ORDER BY s.head - c.saved DESC, s.name, c.name
LIMIT ?1)";

inline constexpr const char* save_consumer = R"(
INSERT INTO streamld_consumer (stream, name, saved)
VALUES (?1, ?2, ?3)
ON CONFLICT (stream, name) DO UPDATE
SET saved = excluded.saved)";

inline constexpr const char* forget_consumer = R"(
DELETE FROM streamld_consumer
WHERE stream = ?1 AND name = ?2)";

inline constexpr const char* find_idempotency = R"(
SELECT fingerprint, first, last, created_at
FROM streamld_idempotency
WHERE stream = ?1 AND token = ?2)";

inline constexpr const char* save_idempotency = R"(
INSERT INTO streamld_idempotency (stream, token, fingerprint, first, last, created_at)
VALUES (?1, ?2, ?3, ?4, ?5, ?6))";

// What all who open the store know; the first one makes it.
inline constexpr const char* find_secret = R"(
SELECT value
FROM streamld_meta
WHERE key = 'secret')";

inline constexpr const char* save_secret = R"(
INSERT OR IGNORE INTO streamld_meta (key, value)
VALUES ('secret', ?1))";

inline constexpr const char* touch_probe = R"(
INSERT INTO streamld_meta (key, value)
VALUES ('probe', ?1)
ON CONFLICT (key) DO UPDATE
SET value = excluded.value)";

} // namespace queries

} // namespace streamld::store::sqlite
