#pragma once

// The short statements of the Postgres engine, except for those that stand with their only caller.
// Long statements are files in sql/queries/.

namespace streamld::store::postgres::queries {

// The functions of the schema count on a snapshot for each statement, whatever the database's
// default is.
inline constexpr const char* begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
inline constexpr const char* commit = "COMMIT";

// A group of publishes; one row for each, in their order.
inline constexpr const char* append = R"(
SELECT status, first, last, created_at_ms, head, epoch
FROM streamld.append_events($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15, $16))";

inline constexpr const char* append_one =
    "SELECT * FROM streamld.append_event($1, $2, $3, $4, $5, $6, $7)";

// As `append`, for use after await_stream.
inline constexpr const char* append_awaited = R"(
SELECT status, first, last, created_at_ms, head, epoch
FROM streamld.append_events($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13, $14, $15,
    current_setting('streamld.append_wait')::int))";

// Streams with all their bounds. The view streamld.stream cannot gain columns, because programs may
// use `SELECT *`. A second view would prevent pg_restore --clean from loading an older dump.
#define STREAMLD_STREAMS                                                                           \
    "(SELECT * FROM streamld.stream_identity AS i CROSS JOIN LATERAL ("                            \
    "SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1"   \
    ") AS h)"

// The columns that fill_bounds() reads, from the relation `s`.
#define STREAMLD_BOUNDS                                                                            \
    "s.epoch, s.head, s.horizon, s.is_closed, s.floor, s.purged_through, s.has_trimmed_snapshot, " \
    "close_reason"

// Follows the call of a function that returns the other bounds of the stream $1.
#define STREAMLD_JOIN_CLOSE_REASON                                                                 \
    " LEFT JOIN (SELECT close_reason FROM " STREAMLD_STREAMS " AS t WHERE name = $1) AS r ON true"

inline constexpr const char* create_stream = R"(
SELECT s.is_new, )" STREAMLD_BOUNDS R"(, s.created_at, s.last_event_at
FROM streamld.create_stream($1) AS s)" STREAMLD_JOIN_CLOSE_REASON;

// For the streams $1, which this transaction has closed.
inline constexpr const char* mark_abandoned = R"(
UPDATE streamld.stream_head
SET close_reason = 'abandoned'
WHERE ctid = ANY (ARRAY(SELECT (streamld.lock_stream(name)).head_row FROM unnest($1) AS name)))";

inline constexpr const char* save_consumer = R"(
SELECT status, saved, advanced, head
FROM streamld.save_consumer($1, $2, $3))";

inline constexpr const char* forget_consumer = R"(
WITH known AS (
    SELECT id
    FROM streamld.stream
    WHERE name = $1
), deleted AS (
    DELETE FROM streamld.consumer
    WHERE stream_id = (SELECT id FROM known) AND name = $2
)
SELECT count(*)
FROM known)";

inline constexpr const char* trim = R"(
SELECT s.status, s.removed, )" STREAMLD_BOUNDS R"(, s.created_at, s.last_event_at
FROM streamld.trim_stream($1, $2, $3, $4, $5, $6, $7) AS s)" STREAMLD_JOIN_CLOSE_REASON;

// Who is below the horizon that a trim up to $2 leads to; in the trim's own transaction, which
// holds the stream's row.
inline constexpr const char* consumers_below = R"(
SELECT c.name, c.saved
FROM streamld.stream AS s
JOIN streamld.consumer AS c ON c.stream_id = s.id
WHERE s.name = $1 AND c.saved < greatest(s.horizon, least($2, s.head))
ORDER BY c.name)";

// One stream by its name.
inline constexpr const char* find_stream = R"(
SELECT )" STREAMLD_BOUNDS R"(, s.created_at, s.last_event_at
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name = $1)";

// Names in byte order; the caller stops where the prefix ends.
inline constexpr const char* list_streams = R"(
SELECT )" STREAMLD_BOUNDS R"(, s.created_at, s.last_event_at, s.name
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name > $1 AND s.name >= $2
ORDER BY s.name
LIMIT $3)";

inline constexpr const char* named_streams = R"(
SELECT )" STREAMLD_BOUNDS R"(, s.created_at, s.last_event_at, s.name
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name = ANY ($1)
ORDER BY s.name)";

// The last $2 matching events' oldest: where `last=` with a key begins.
inline constexpr const char* nth_last_of_key = R"(
SELECT )" STREAMLD_BOUNDS R"(, s.created_at, s.last_event_at, (
    SELECT e.sequence
    FROM streamld.event AS e
    WHERE e.stream_id = s.id AND e.key = $3 AND e.sequence > s.horizon AND e.sequence <= s.head
    ORDER BY e.sequence DESC
    LIMIT 1 OFFSET $2 - 1)
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name = $1)";

// The newest snapshot; $2: one key's only; null: any.
inline constexpr const char* newest_snapshot = R"(
SELECT )" STREAMLD_BOUNDS R"(, s.created_at, s.last_event_at, (
    SELECT e.sequence
    FROM streamld.event AS e
    WHERE e.stream_id = s.id AND e.is_snapshot AND ($2::text IS NULL OR e.key = $2)
        AND e.sequence > s.horizon AND e.sequence <= s.head
    ORDER BY e.sequence DESC
    LIMIT 1)
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name = $1)";

// A stream and one consumer's saved offset.
inline constexpr const char* find_consumer = R"(
SELECT )" STREAMLD_BOUNDS R"(, s.created_at, s.last_event_at, c.saved
FROM )" STREAMLD_STREAMS R"( AS s
LEFT JOIN streamld.consumer AS c ON c.stream_id = s.id AND c.name = $2
WHERE s.name = $1)";

// One row with a null name where the stream has no consumers.
inline constexpr const char* list_consumers = R"(
SELECT c.name, c.saved
FROM streamld.stream AS s
LEFT JOIN streamld.consumer AS c ON c.stream_id = s.id
WHERE s.name = $1
ORDER BY c.name)";

inline constexpr const char* consumers_by_lag = R"(
SELECT s.name, c.name, c.saved, s.head, s.horizon
FROM streamld.consumer AS c
JOIN streamld.stream AS s ON s.id = c.stream_id
ORDER BY s.head - c.saved DESC, s.name, c.name
LIMIT $1)";

// The watcher's starting point: a snapshot, and the journal's head in it.
inline constexpr const char* current_snapshot = R"(
SELECT pg_current_snapshot()::text, (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1))";

// The streams that have changed since the point $1, $2. Every row begins with the next point.
inline constexpr const char* changed_streams = R"(
SELECT (SELECT pg_current_snapshot()::text), (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1),
    c.name, c.head, c.is_closed, c.deleted_id
FROM (SELECT) AS always
LEFT JOIN streamld.changed_streams($1::pg_snapshot, $2, $3) AS c ON true)";

inline constexpr const char* listen = "LISTEN streamld";

// The revision of the store's functions, or 0.
inline constexpr const char* find_revision = R"(
SELECT coalesce((
    SELECT substring(description, '^revision ([0-9]+)$')::int
    FROM pg_description
    WHERE objoid = 'streamld.meta'::regclass AND classoid = 'pg_class'::regclass AND objsubid = 0), 0))";

// A hint needs no standby to confirm it.
inline constexpr const char* notify =
    "SELECT set_config('synchronous_commit', 'local', true), pg_notify('streamld', $1)";

// What all who open the store know; the first one makes it.
inline constexpr const char* find_secret = R"(
SELECT value
FROM streamld.meta
WHERE key = 'secret')";

inline constexpr const char* save_secret = R"(
INSERT INTO streamld.meta (key, value)
VALUES ('secret', $1)
ON CONFLICT (key) DO NOTHING)";

// Shows that a write succeeds now.
inline constexpr const char* touch_probe = R"(
INSERT INTO streamld.meta (key, value)
VALUES ('write_probe', extract(epoch FROM clock_timestamp())::text)
ON CONFLICT (key) DO UPDATE
SET value = excluded.value)";

// One renewal of the epochs at a time; whoever waited sees in the next statement what was done.
inline constexpr const char* lock_epochs = "SELECT pg_advisory_xact_lock(1400130628, -2)";

// Sets the stream for await_stream, and how long it and append_awaited may wait.
inline constexpr const char* set_awaited_stream = R"(
SELECT set_config('lock_timeout', $1, true), set_config('streamld.append_wait', $1, true),
    set_config('streamld.awaited_stream', $2, true))";

// Waits until no other transaction has the stream, and then holds it. Too late is no fault: the
// server would log each one, and there may be several a second. Only where the stream is not there,
// or not yet, append_awaited waits itself.
inline constexpr const char* await_stream = R"(
DO $$
BEGIN
    IF (SELECT l.id FROM streamld.lock_stream(current_setting('streamld.awaited_stream')) AS l) IS NOT NULL THEN
        PERFORM set_config('streamld.append_wait', '0', true);
    END IF;
EXCEPTION
    WHEN lock_not_available THEN
        PERFORM set_config('streamld.append_wait', '0', true);
END
$$)";

// For the transaction under way only: what may be repeated needs no standby to confirm it.
inline constexpr const char* commit_locally =
    "SELECT set_config('synchronous_commit', 'local', true)";

// What the schema's tables and indexes take.
inline constexpr const char* store_size = R"(
SELECT coalesce(sum(pg_total_relation_size(c.oid)), 0)::bigint
FROM pg_class AS c
WHERE c.relnamespace = 'streamld'::regnamespace AND c.relkind = 'r')";

} // namespace streamld::store::postgres::queries
