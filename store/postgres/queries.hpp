#pragma once

// The statements of the Postgres engine, but those that stand with their only caller. The rules of
// writing are functions of the schema (schema/*.sql, additions/*.sql).

namespace streamld::store::postgres::queries {

// The functions of the schema count on a snapshot for each statement, whatever the database's
// default is.
inline constexpr const char* begin = "BEGIN ISOLATION LEVEL READ COMMITTED";
inline constexpr const char* commit = "COMMIT";

// A group of publishes; one row for each, in their order.
inline constexpr const char* append = R"(
SELECT verdict, first, last, created_at, head, epoch
FROM streamld.gateway_append($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13))";

// The same behind await_stream.
inline constexpr const char* append_awaited = R"(
SELECT verdict, first, last, created_at, head, epoch
FROM streamld.gateway_append($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12,
    current_setting('streamld.append_wait')::int))";

// The view streamld.stream, and whether each stream has ended. The view itself keeps its columns,
// since programs may have prepared `SELECT *`. Where the schema lacks the addition, `is_closed` is
// that of `otherwise`: SQL looks for a name inside first, and then around.
#define STREAMLD_STREAMS                                                                           \
    "(SELECT i.id, i.name, i.epoch, h.head, h.horizon, i.created_at, h.last_event_at, h.is_closed" \
    " FROM (SELECT NULL::boolean AS is_closed) AS otherwise"                                       \
    " CROSS JOIN streamld.stream_identity AS i"                                                    \
    " CROSS JOIN LATERAL ("                                                                        \
    "SELECT t.head, t.horizon, t.last_event_at, is_closed"                                         \
    " FROM streamld.stream_head AS t WHERE t.stream_id = i.id ORDER BY t.head DESC LIMIT 1"        \
    ") AS h)"

inline constexpr const char* create_stream = R"(
SELECT
    c.is_new, c.epoch, c.head, c.horizon,
    (SELECT is_closed FROM )" STREAMLD_STREAMS R"( AS s WHERE name = $1),
    c.created_at, c.last_event_at
FROM streamld.gateway_create($1) AS c)";

inline constexpr const char* save_consumer = R"(
SELECT verdict, saved, advanced, head
FROM streamld.gateway_save_offset($1, $2, $3))";

inline constexpr const char* forget_consumer = R"(
WITH known AS (
    SELECT id
    FROM streamld.stream
    WHERE name = $1
), forgotten AS (
    DELETE FROM streamld.consumer
    WHERE stream_id = (SELECT id FROM known) AND name = $2
)
SELECT count(*)
FROM known)";

inline constexpr const char* trim = R"(
SELECT
    t.verdict, t.removed, t.stream_id, t.epoch, t.head, t.horizon,
    (SELECT is_closed FROM )" STREAMLD_STREAMS R"( AS s WHERE name = $1),
    t.created_at, t.last_event_at
FROM streamld.gateway_trim($1, $2, $3, $4, $5) AS t)";

// The same, but only while the head is $6: the row is locked before it is compared, and a trim
// through 0 removes nothing.
inline constexpr const char* trim_at_head = R"(
SELECT
    t.verdict, t.removed, t.stream_id, t.epoch, t.head, t.horizon,
    (SELECT is_closed FROM )" STREAMLD_STREAMS R"( AS s WHERE name = $1),
    t.created_at, t.last_event_at
FROM streamld.lock_stream($1) AS l
CROSS JOIN LATERAL streamld.gateway_trim(
    $1, CASE WHEN l.head = $6 THEN $2 ELSE 0 END, $3, $4, $5) AS t)";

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
SELECT s.epoch, s.head, s.horizon, s.is_closed, s.created_at, s.last_event_at
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name = $1)";

// Names in byte order; the caller stops where the prefix ends.
inline constexpr const char* list_streams = R"(
SELECT s.epoch, s.head, s.horizon, s.is_closed, s.created_at, s.last_event_at, s.name
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name > $1 AND s.name >= $2
ORDER BY s.name
LIMIT $3)";

inline constexpr const char* named_streams = R"(
SELECT s.epoch, s.head, s.horizon, s.is_closed, s.created_at, s.last_event_at, s.name
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name = ANY ($1)
ORDER BY s.name)";

// For each of the moments $2 (milliseconds) the first event that is not older. All are halved
// together: `older` is the horizon or an event that is older, `first` one that is not, or head + 1.
// `millisecond`, too, is that of `otherwise` where the schema lacks its addition.
inline constexpr const char* find_moments = R"(
WITH RECURSIVE asked AS (
    SELECT id, epoch, head, horizon, is_closed
    FROM )" STREAMLD_STREAMS R"( AS s
    WHERE name = $1
), halves (place, moment, older, first) AS (
    SELECT m.place, m.moment, a.horizon, a.head + 1
    FROM asked AS a
    CROSS JOIN unnest($2::bigint[]) WITH ORDINALITY AS m (moment, place)
    UNION ALL
    SELECT
        s.place,
        s.moment,
        CASE WHEN coalesce(e.moment < s.moment, true) THEN h.middle ELSE s.older END,
        CASE WHEN coalesce(e.moment < s.moment, true) THEN s.first ELSE h.middle END
    FROM halves AS s
    CROSS JOIN asked AS a
    CROSS JOIN (SELECT NULL::smallint AS millisecond) AS otherwise
    CROSS JOIN LATERAL (SELECT (s.older + s.first) / 2 AS middle) AS h
    LEFT JOIN LATERAL (
        SELECT created_at * 1000 + coalesce(millisecond, 0) AS moment
        FROM streamld.event
        WHERE stream_id = a.id AND sequence = h.middle
    ) AS e ON true
    WHERE s.first - s.older > 1
)
SELECT a.epoch, a.head, a.horizon, a.is_closed, s.first
FROM asked AS a
LEFT JOIN halves AS s ON s.first - s.older = 1
ORDER BY s.place)";

// The last $2 matching events' oldest: where `last=` with a key begins.
inline constexpr const char* nth_last_of_key = R"(
SELECT s.epoch, s.head, s.horizon, s.is_closed, s.created_at, s.last_event_at, (
    SELECT e.sequence
    FROM streamld.event AS e
    WHERE e.stream_id = s.id AND e.key = $3 AND e.sequence > s.horizon AND e.sequence <= s.head
    ORDER BY e.sequence DESC
    LIMIT 1 OFFSET $2 - 1)
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name = $1)";

// The newest snapshot; $2: one key's only; null: any.
inline constexpr const char* newest_snapshot = R"(
SELECT s.epoch, s.head, s.horizon, s.is_closed, s.created_at, s.last_event_at, (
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
SELECT s.epoch, s.head, s.horizon, s.is_closed, s.created_at, s.last_event_at, c.saved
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

// What the watcher asks: the streams that were published to since the last look, whose snapshot is
// $1. Whatever was not visible to that snapshot has a transaction number of its xmin or above, so
// this is a range of the index. (A number of our own that rises with the commits would need one
// lock for all streams.) Numbers beyond the newest are those of a restored backup's old server. The
// first column is the snapshot for the next time, in every row.
inline constexpr const char* changed_streams = R"(
SELECT now.snapshot::text, s.name, s.head, s.is_closed, NULL::bigint AS deleted_id
FROM (SELECT pg_current_snapshot() AS snapshot, NULL::boolean AS is_closed) AS now
LEFT JOIN LATERAL (
    SELECT i.name, h.head, h.changed, is_closed
    FROM streamld.stream_head AS h
    JOIN streamld.stream_identity AS i ON i.id = h.stream_id
) AS s
    ON s.changed >= pg_snapshot_xmin($1::pg_snapshot)
    AND s.changed < pg_snapshot_xmax(now.snapshot)
    AND NOT pg_visible_in_snapshot(s.changed, $1::pg_snapshot))";

// Behind changed_streams, where the schema has the additions: those that were deleted meanwhile.
inline constexpr const char* and_deleted_streams = R"(
UNION ALL
SELECT pg_current_snapshot()::text, name, head, NULL, stream_id
FROM streamld.deleted_stream
WHERE changed >= pg_snapshot_xmin($1::pg_snapshot)
    AND changed < pg_snapshot_xmax(pg_current_snapshot())
    AND NOT pg_visible_in_snapshot(changed, $1::pg_snapshot))";

// Where the watcher begins.
inline constexpr const char* current_snapshot = R"(
SELECT pg_current_snapshot()::text)";

inline constexpr const char* listen = "LISTEN streamld";

// A hint needs no standby to confirm it.
inline constexpr const char* notify =
    "SELECT set_config('synchronous_commit', 'local', true), pg_notify('streamld', $1)";

// Who holds what the statement of the server process $1 waits for. What others do is null without
// the rights of pg_read_all_stats.
inline constexpr const char* blockers = R"(
SELECT a.pid, coalesce(a.usename, ''), coalesce(a.application_name, ''),
    CASE WHEN a.wait_event = 'SyncRep' THEN 'committed, waits for a standby' ELSE a.state END,
    floor(extract(epoch FROM clock_timestamp() - a.xact_start))::bigint
FROM pg_stat_activity AS a
WHERE a.pid = ANY (pg_blocking_pids($1))
ORDER BY a.xact_start
LIMIT 1)";

// Trims that have rows left to delete: at the open, since a crash may have left some.
inline constexpr const char* unfinished_trims = R"(
SELECT h.stream_id, h.horizon
FROM streamld.stream_head AS h
WHERE h.horizon > 0
    AND (EXISTS (
            SELECT 1
            FROM streamld.event AS e
            WHERE e.stream_id = h.stream_id AND e.sequence <= h.horizon)
        OR EXISTS (
            SELECT 1
            FROM streamld.idempotency AS t
            WHERE t.stream_id = h.stream_id AND t.last <= h.horizon)))";

// The next piece of a trim, behind $3, where the last one ended: while a snapshot is open
// somewhere, what was deleted before still stands in the index. At most $4 events, and $5 bytes of
// payload with one event more. How many, and where it ended.
inline constexpr const char* delete_events = R"(
WITH next AS (
    SELECT
        ctid AS place,
        sum(pg_column_size(payload)) OVER before - pg_column_size(payload) AS bytes_before
    FROM streamld.event
    WHERE stream_id = $1 AND sequence > $3 AND sequence <= $2 AND sequence < $4 + (
        SELECT min(sequence)
        FROM streamld.event
        WHERE stream_id = $1 AND sequence > $3 AND sequence <= $2)
    WINDOW before AS (ORDER BY sequence ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW)
), gone AS (
    DELETE FROM streamld.event
    WHERE ctid = ANY (ARRAY(
        SELECT place
        FROM next
        WHERE bytes_before < $5))
    RETURNING sequence
)
SELECT count(*), coalesce(max(sequence), 0)
FROM gone)";

// The same for the idempotency keys of trimmed events that are older than a day. Those that are
// younger follow the others, so only the next $4 are looked at.
inline constexpr const char* delete_idempotency = R"(
WITH gone AS (
    DELETE FROM streamld.idempotency
    WHERE stream_id = $1 AND token IN (
        SELECT token
        FROM (
            SELECT token, created_at
            FROM streamld.idempotency
            WHERE stream_id = $1 AND last > $3 AND last <= $2
            ORDER BY last
            LIMIT $4
        ) AS next
        WHERE created_at < extract(epoch FROM clock_timestamp()) - 86400)
    RETURNING last
)
SELECT count(*), coalesce(max(last), 0)
FROM gone)";

// What all who open the store know; the first one makes it.
inline constexpr const char* find_secret = R"(
SELECT value
FROM streamld.meta
WHERE key = 'secret')";

inline constexpr const char* save_secret = R"(
INSERT INTO streamld.meta (key, value)
VALUES ('secret', $1)
ON CONFLICT (key) DO NOTHING)";

// Does the schema have the addition that lets streams end?
inline constexpr const char* can_close = R"(
SELECT count(*)
FROM pg_attribute
WHERE attrelid = 'streamld.stream_head'::regclass AND attname = 'is_closed')";

// Shows that a write succeeds now.
inline constexpr const char* touch_probe = R"(
INSERT INTO streamld.meta (key, value)
VALUES ('probe', extract(epoch FROM clock_timestamp())::text)
ON CONFLICT (key) DO UPDATE
SET value = excluded.value)";

// One renewal of the epochs at a time; whoever waited sees in the next statement what was done.
inline constexpr const char* lock_epochs = "SELECT pg_advisory_xact_lock(1400130628, -2)";

// Renews every stream's epoch, unless another process has done so since the renewal $1, and counts
// the streams. `meta` keeps the ID of the transaction that did it. A row that a dump brought was
// written by a different transaction, and does not count.
inline constexpr const char* renew_epochs = R"(
WITH noted AS (
    INSERT INTO streamld.meta (key, value)
    SELECT 'epochs_renewed', pg_current_xact_id()::text
    WHERE NOT EXISTS (
        SELECT 1
        FROM streamld.meta
        WHERE CASE WHEN key = 'epochs_renewed' THEN xmin = value::xid8::xid AND value::xid8 > $1::text::xid8 END)
    ON CONFLICT (key) DO UPDATE
    SET value = excluded.value
    RETURNING key
), renewed AS (
    UPDATE streamld.stream_identity
    SET epoch = $2 || left(replace(gen_random_uuid()::text, '-', ''), 10)
    WHERE EXISTS (SELECT 1 FROM noted)
    RETURNING id
)
SELECT count(*), pg_notify('streamld', '*')
FROM renewed)";

// For the transaction under way only. How long a statement may take is ours to say, whatever the
// role's default is.
inline constexpr const char* set_lock_timeout =
    "SELECT set_config('lock_timeout', $1, true), set_config('statement_timeout', '0', true)";

// The same, and what await_stream and append_awaited go by.
inline constexpr const char* set_awaited_stream = R"(
SELECT set_config('lock_timeout', $1, true), set_config('statement_timeout', '0', true),
    set_config('streamld.append_wait', $1, true), set_config('streamld.awaited_stream', $2, true))";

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
