#pragma once

// The statements that measure events, and that delete the rows of trimmed events and deleted
// streams.

namespace streamld::store::sqlite::queries {

// Trims that have rows left to delete: at the open, since a crash may have left some.
inline constexpr const char* unfinished_trims = R"(
SELECT s.id
FROM streamld_stream AS s
WHERE s.horizon > 0
    AND (EXISTS (
            SELECT 1
            FROM streamld_event AS e
            WHERE e.id > (s.id << 40) AND e.id <= (s.id << 40) + s.horizon)
        OR EXISTS (
            SELECT 1
            FROM streamld_idempotency AS t
            WHERE t.stream = s.id AND t.last <= s.horizon)))";

inline constexpr const char* unswept_ids = R"(
SELECT id
FROM streamld_spare_id
WHERE is_swept = 0)";

// The horizon of the stream with this id; NULL where it was deleted; no row where the id is free.
inline constexpr const char* hidden_through = R"(
SELECT horizon
FROM streamld_stream
WHERE id = ?1
UNION ALL
SELECT NULL
FROM streamld_spare_id
WHERE is_swept = 0 AND id = ?1)";

// The ids of the events behind ?1 up to ?2, with their payloads' sizes.
[[nodiscard]] const char* payload_sizes() noexcept;

inline constexpr const char* delete_events = R"(
DELETE FROM streamld_event
WHERE id >= ?1 AND id <= ?2)";

// A piece of the tokens of trimmed events that are older than a day. Those that are younger follow
// the others, so only the next ?3 are looked at: this holds the writer.
inline constexpr const char* delete_idempotency = R"(
DELETE FROM streamld_idempotency
WHERE stream = ?1 AND token IN (
    SELECT token
    FROM (
        SELECT token, created_at
        FROM streamld_idempotency
        WHERE stream = ?1
            AND last <= (SELECT horizon FROM streamld_stream WHERE id = ?1)
        ORDER BY last
        LIMIT ?3)
    WHERE created_at < ?2))";

// Up to ?2 of the rows that a deleted stream has left.
inline constexpr const char* sweep_idempotency = R"(
DELETE FROM streamld_idempotency
WHERE stream = ?1 AND token IN (SELECT token FROM streamld_idempotency WHERE stream = ?1 LIMIT ?2))";

inline constexpr const char* sweep_consumers = R"(
DELETE FROM streamld_consumer
WHERE stream = ?1 AND name IN (SELECT name FROM streamld_consumer WHERE stream = ?1 LIMIT ?2))";

inline constexpr const char* sweep_attributes = R"(
DELETE FROM streamld_attribute
WHERE stream = ?1 AND name IN (SELECT name FROM streamld_attribute WHERE stream = ?1 LIMIT ?2))";

inline constexpr const char* free_id = R"(
UPDATE streamld_spare_id
SET is_swept = 1
WHERE is_swept = 0 AND id = ?1)";

} // namespace streamld::store::sqlite::queries
