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
WITH RECURSIVE chain (slot) AS (
    SELECT last_staged FROM streamld_stream WHERE id = ?1
    UNION ALL
    SELECT previous_slot FROM chain CROSS JOIN streamld_staged_event USING (slot))
SELECT token, fingerprint, first, id - (?1 << 40), created_at
FROM streamld_staged_event
WHERE slot IN chain AND token > ?2
UNION ALL
SELECT token, fingerprint, first, last, created_at
FROM streamld_idempotency
WHERE stream = ?1 AND token > ?2
ORDER BY token
LIMIT ?3)";

inline constexpr const char* carry_consumer = R"(
INSERT INTO streamld_consumer (stream, name, saved)
VALUES (?1, ?2, ?3)
ON CONFLICT (stream, name) DO UPDATE
SET saved = max(saved, excluded.saved))";

inline constexpr const char* carry_idempotency = R"(
INSERT OR IGNORE INTO streamld_idempotency (stream, token, fingerprint, first, last, created_at)
VALUES (?1, ?2, ?3, ?4, ?5, ?6))";

inline constexpr const char* carried_attributes = R"(
SELECT name, value
FROM streamld_attribute
WHERE stream = ?1 AND name >= ?2
ORDER BY name
LIMIT ?3)";

inline constexpr const char* carried_deletions = R"(
SELECT name, head
FROM streamld_deleted AS d
WHERE name >= ?1 AND NOT EXISTS (SELECT 1 FROM streamld_stream AS s WHERE s.name = d.name)
ORDER BY name
LIMIT ?2)";

} // namespace streamld::store::sqlite::queries
