#pragma once

// The statements about the journal. Triggers write it: see additions/0006_journal.sql.

namespace streamld::store::sqlite::queries {

inline constexpr const char* journal_head = R"(
SELECT
    (SELECT value FROM streamld_meta WHERE key = 'journal_epoch'),
    (SELECT max(position) FROM streamld_journal))";

// The position of the ?2th row behind ?1.
inline constexpr const char* journal_skip = R"(
SELECT position
FROM streamld_journal
WHERE position > ?1
ORDER BY position
LIMIT 1 OFFSET ?2 - 1)";

// Rows of the streams whose names begin with ?3. The last column is 1 where the row still counts.
inline constexpr const char* journal_rows = R"(
SELECT j.position, j.kind, j.stream, j.previous, j.head, s.epoch,
    CASE
        WHEN j.position <= d.position THEN j.position = d.position
        WHEN j.kind = 0 THEN j.head >= s.horizon
        ELSE j.head = s.head AND typeof(s.created_at) = 'real'
    END
FROM streamld_journal AS j
LEFT JOIN streamld_stream AS s ON s.name = j.stream
LEFT JOIN streamld_deleted AS d ON d.name = j.stream
WHERE j.position > ?1 AND j.position <= ?2 AND j.stream >= ?3 AND j.stream < ?3 || x'FF'
ORDER BY j.position)";

inline constexpr const char* delete_journal_rows = R"(
DELETE FROM streamld_journal
WHERE position >= ?1 AND position <= ?2)";

inline constexpr const char* find_journal_sweep = R"(
SELECT value
FROM streamld_meta
WHERE key = 'journal_sweep')";

inline constexpr const char* save_journal_sweep = R"(
INSERT OR REPLACE INTO streamld_meta (key, value)
VALUES ('journal_sweep', ?1))";

// Enters what happened while the store had no journal, or had lost its triggers.
inline constexpr const char* complete_journal = R"(
INSERT INTO streamld_journal (stream, previous, head, kind)
SELECT s.name, coalesce(j.head, 0), s.head, 0
FROM streamld_stream AS s
LEFT JOIN (SELECT stream, max(head) AS head FROM streamld_journal GROUP BY stream) AS j
    ON j.stream = s.name
WHERE s.head > coalesce(j.head, 0)
ORDER BY s.name;

INSERT INTO streamld_journal (stream, previous, head, kind)
SELECT name, head, head, 1
FROM streamld_stream
WHERE typeof(created_at) = 'real'
    AND head || ' ' || name NOT IN (SELECT head || ' ' || stream FROM streamld_journal WHERE kind = 1)
ORDER BY name)";

} // namespace streamld::store::sqlite::queries
