#pragma once

// The statements of exports and imports.

namespace streamld::store::sqlite::queries {

inline constexpr const char* carried_consumers = R"(
SELECT name, saved
FROM streamld_consumer
WHERE stream = ?1 AND name > ?2
ORDER BY name
LIMIT ?3)";

inline constexpr const char* carried_idempotency = R"(
SELECT token, fingerprint, first, last, created_at
FROM streamld_idempotency
WHERE stream = ?1 AND token > ?2
ORDER BY token
LIMIT ?3)";

// The trigger and the writer give the next number of `changed` in the same way.
inline constexpr const char* raise_stream = R"(
UPDATE streamld_stream
SET epoch = ?2,
    head = ?3,
    horizon = max(horizon, ?4),
    last_event_at = coalesce(max(last_event_at, ?5), last_event_at, ?5),
    changed = 1 + (SELECT max(changed) FROM streamld_stream)
WHERE id = ?1)";

// See end_mark.hpp.
inline constexpr const char* close_stream = R"(
UPDATE streamld_stream
SET created_at = created_at + 0.5,
    changed = 1 + (SELECT max(changed) FROM streamld_stream)
WHERE id = ?1 AND typeof(created_at) = 'integer')";

// What is_checked holds is said in check_mark.hpp.
inline constexpr const char* carry_event = R"(
INSERT INTO streamld_event (id, created_at, is_snapshot, is_checked, content_type, key, payload)
VALUES (?1, ?2, ?3, CASE ?4 WHEN 0 THEN char(1024 + ?8) ELSE 1 + ?8 END, ?5, ?6, ?7))";

inline constexpr const char* carry_consumer = R"(
INSERT INTO streamld_consumer (stream, name, saved)
VALUES (?1, ?2, ?3)
ON CONFLICT (stream, name) DO UPDATE
SET saved = max(saved, excluded.saved))";

inline constexpr const char* carry_idempotency = R"(
INSERT OR IGNORE INTO streamld_idempotency (stream, token, fingerprint, first, last, created_at)
VALUES (?1, ?2, ?3, ?4, ?5, ?6))";

inline constexpr const char* carry_stream = R"(
INSERT INTO streamld_stream (id, name, epoch, created_at)
SELECT id, ?1, ?2, ?3
FROM streamld_next_id
WHERE id <= ?4)";

inline constexpr const char* carried_attributes = R"(
SELECT name, value
FROM streamld_attribute
WHERE stream = ?1 AND name >= ?2
ORDER BY name
LIMIT ?3)";

inline constexpr const char* carried_deletions = R"(
SELECT stream, head
FROM streamld_delete
WHERE stream >= ?1
ORDER BY stream
LIMIT ?2)";

} // namespace streamld::store::sqlite::queries
