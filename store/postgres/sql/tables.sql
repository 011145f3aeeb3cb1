-- The tables and their indexes.

-- ---------------------------------------------------------------- streams and events

CREATE TABLE streamld.meta (
    key text PRIMARY KEY,
    value text
);

-- An id is never reused, and a recreated stream has a higher id than its predecessor.
CREATE TABLE streamld.stream_identity (
    id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY,
    name text COLLATE "C" NOT NULL UNIQUE,
    epoch text NOT NULL DEFAULT left(replace(gen_random_uuid()::text, '-', ''), 16),
    created_at bigint NOT NULL DEFAULT floor(extract(epoch FROM clock_timestamp()))
);

-- One row per stream, with the bounds that store/cursor_verdict.hpp defines. A publisher locks the row until it commits,
-- so sequence numbers are in commit order.
--
-- An open snapshot retains every later version of the row. Queries therefore search from the newest version (ORDER BY
-- generation DESC LIMIT 1), and the index is not unique, because a uniqueness check visits all versions. `generation` is
-- head / 32: most updates leave the index alone (they are HOT), yet a search passes few dead versions.
CREATE TABLE streamld.stream_head (
    stream_id bigint NOT NULL,
    head bigint NOT NULL DEFAULT 0,
    horizon bigint NOT NULL DEFAULT 0,
    last_event_at bigint,
    is_closed boolean NOT NULL DEFAULT false,
    has_trimmed_snapshot boolean NOT NULL DEFAULT false,
    floor bigint NOT NULL DEFAULT 0,
    purged_through bigint NOT NULL DEFAULT 0,
    generation bigint NOT NULL DEFAULT 0,
    close_at bigint,   -- Unused.
    close_reason text, -- 'abandoned' or NULL.
    CONSTRAINT stream_head_bounds CHECK (0 <= floor AND floor <= horizon AND horizon <= head AND head <= 9007199254740991)
)
WITH (
    autovacuum_vacuum_threshold = 500,
    autovacuum_vacuum_scale_factor = 0.05,
    autovacuum_vacuum_cost_delay = 0,
    autovacuum_analyze_threshold = 1000,
    fillfactor = 50
);

CREATE INDEX stream_head_newest ON streamld.stream_head (stream_id, generation DESC);

-- With the true number of streams, the planner expects a search to read one stream's share of the table's pages. When
-- dead versions have inflated the table, it then prefers a plan that reads and sorts all versions. With this number, it
-- expects one page. Unlike a planner setting, that applies to every query, including those on the views.
ALTER TABLE streamld.stream_head ALTER stream_id SET (n_distinct = 1000000);

-- Without a replica identity, a publication that includes the table would make every update fail.
ALTER TABLE streamld.stream_head REPLICA IDENTITY FULL;

-- Rows are never updated, so the first vacuum freezes them.
CREATE TABLE streamld.event (
    stream_id bigint NOT NULL,
    sequence bigint NOT NULL,
    created_at bigint NOT NULL,
    is_snapshot boolean NOT NULL DEFAULT false,
    is_validated boolean NOT NULL DEFAULT true, -- False if the gateway has yet to check the payload's JSON.
    content_type text,                          -- NULL means application/json.
    key text COLLATE "C",
    payload bytea NOT NULL,
    millisecond smallint,                       -- Within created_at; NULL if unknown.
    attributes text,                            -- JSON members without braces; see store/common/attributed.hpp.
    has_json_wrapper boolean,                   -- Which of that header's wrappers the event has; NULL without attributes.
    PRIMARY KEY (stream_id, sequence)
)
WITH (
    autovacuum_vacuum_insert_threshold = 100000,
    autovacuum_vacuum_insert_scale_factor = 0.1,
    autovacuum_vacuum_scale_factor = 0.05,
    autovacuum_freeze_min_age = 0
);

-- These serve reads by key, from=snapshot, and the purge of tombstones.
CREATE INDEX event_key ON streamld.event (stream_id, key, sequence) WHERE key IS NOT NULL;
CREATE INDEX event_snapshot ON streamld.event (stream_id, sequence) WHERE is_snapshot;
CREATE INDEX event_tombstone ON streamld.event (stream_id, sequence)
WHERE content_type = 'application/vnd.streamld.tombstone+json';

-- A cache for newest_per_key(): the newest event of each key up to `through`. The arrays are NULL if the stream has too
-- many keys. Any row can be deleted safely.
CREATE TABLE streamld.key_checkpoint (
    stream_id bigint PRIMARY KEY,
    through bigint NOT NULL,
    key_count bigint NOT NULL,
    keys text[] COLLATE "C",
    sequences bigint[],
    tombstones boolean[]
);

CREATE TABLE streamld.consumer (
    stream_id bigint NOT NULL,
    name text COLLATE "C" NOT NULL,
    saved bigint NOT NULL,
    PRIMARY KEY (stream_id, name)
);

CREATE TABLE streamld.idempotency (
    stream_id bigint NOT NULL,
    token text COLLATE "C" NOT NULL,
    fingerprint bytea NOT NULL,
    first bigint NOT NULL,
    last bigint NOT NULL,
    created_at bigint NOT NULL,
    PRIMARY KEY (stream_id, token)
);

-- Serves sweep_idempotency_keys().
CREATE INDEX idempotency_last ON streamld.idempotency (stream_id, last);

-- Attributes of streams. A writer must hold the stream's lock.
CREATE TABLE streamld.attribute (
    stream_id bigint NOT NULL,
    name text COLLATE "C" NOT NULL,
    value text NOT NULL,
    PRIMARY KEY (stream_id, name)
);

-- The newest deletion of each name. The row remains if the stream is recreated, for readers that missed the deletion.
CREATE TABLE streamld.deleted_stream (
    name text COLLATE "C" PRIMARY KEY,
    head bigint NOT NULL,
    stream_id bigint NOT NULL,
    changed xid8 NOT NULL DEFAULT pg_current_xact_id()
);

-- These serve changed_streams() and read_entries().
CREATE INDEX deleted_stream_changed ON streamld.deleted_stream (changed);
CREATE INDEX deleted_stream_id ON streamld.deleted_stream (stream_id);

-- When a key gets a tombstone, unless it has an event after `sequence`. The key '' closes the stream instead. expires_at
-- is in milliseconds, and the owner of a lease can change it. `owner` can also have a payload that replaces the
-- tombstone; see store/common/expiry_batch.hpp.
CREATE TABLE streamld.key_expiry (
    stream_id bigint NOT NULL,
    key text COLLATE "C" NOT NULL,
    sequence bigint NOT NULL,
    expires_at bigint NOT NULL,
    owner text COLLATE "C",
    PRIMARY KEY (stream_id, key)
);

CREATE INDEX key_expiry_due ON streamld.key_expiry (expires_at);

-- The saved positions of consumers that read a pattern.
CREATE TABLE streamld.pattern_consumer (
    pattern text COLLATE "C" NOT NULL,
    name text COLLATE "C" NOT NULL,
    position text NOT NULL,
    PRIMARY KEY (pattern, name)
);

-- ---------------------------------------------------------------- rules

-- See store/retention.hpp. Rules refer to streams by name, because a stream need not exist.
CREATE TABLE streamld.retention_rule (
    is_prefix boolean NOT NULL,
    name text COLLATE "C" NOT NULL,
    count bigint,
    age bigint,
    bytes bigint,
    expire_after bigint,
    expire_at bigint,
    guard_consumers boolean NOT NULL,
    keep_latest boolean NOT NULL DEFAULT false,
    keep_from_snapshot boolean NOT NULL DEFAULT false,
    tombstone_age bigint,
    close_after bigint,
    PRIMARY KEY (is_prefix, name)
);

-- JSON Schemas. Every write draws a new stamp, so the sum of the stamps is the version of the table.
CREATE TABLE streamld.schema_rule (
    is_prefix boolean NOT NULL,
    name text COLLATE "C" NOT NULL,
    stamp bigint NOT NULL DEFAULT hashtextextended(gen_random_uuid()::text, 0) >> 24,
    is_enforced boolean NOT NULL,
    schema text NOT NULL,
    PRIMARY KEY (is_prefix, name)
);

-- ---------------------------------------------------------------- journal and sweeper tables

-- The journal orders the events of all streams (store/backend/journal.hpp). Assigning positions at commit would need one lock for
-- all publishers. They only queue their entries instead, and a gateway assigns positions to those that have committed.
CREATE SEQUENCE streamld.journal_serial;

-- Each array element is one entry. The writer holds the streams' locks, so a stream's entries are in serial order. Vacuum
-- must not truncate the table, because that would block publishers.
CREATE TABLE streamld.journal_queue (
    serial bigint PRIMARY KEY DEFAULT nextval('streamld.journal_serial'),
    written xid8 NOT NULL DEFAULT pg_current_xact_id(),
    stream_ids bigint[] NOT NULL,
    afters bigint[] NOT NULL,
    throughs bigint[] NOT NULL,
    kind smallint NOT NULL -- 0 events, 1 end, 2 deletion.
)
WITH (autovacuum_vacuum_threshold = 1000, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = false);

-- Serves first_queued() and changed_streams().
CREATE INDEX journal_queue_written ON streamld.journal_queue (written);

-- These arrays are replaced soon, so compressing them would cost more than it saves.
ALTER TABLE streamld.journal_queue
    ALTER stream_ids SET STORAGE EXTERNAL, ALTER afters SET STORAGE EXTERNAL, ALTER throughs SET STORAGE EXTERNAL,
    SET (toast_tuple_target = 8160);
ALTER TABLE streamld.key_checkpoint
    ALTER keys SET STORAGE EXTERNAL, ALTER sequences SET STORAGE EXTERNAL, ALTER tombstones SET STORAGE EXTERNAL;

-- The entry of a deletion outlives its neighbors, and would keep an almost empty page in each index. The sweeper therefore
-- archives it by negating `position` and `stream_id`. Archived entries share their pages, and a read can ignore them.
CREATE TABLE streamld.journal (
    position bigint PRIMARY KEY,
    stream_id bigint NOT NULL,
    after bigint NOT NULL,
    through bigint NOT NULL,
    kind smallint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor = 0.05, autovacuum_freeze_min_age = 0);

-- Serves merge_entries() and sweep_journal().
CREATE INDEX journal_stream ON streamld.journal (stream_id, position);

-- A single row, searched from its newest version. `head` is the newest position. Every queue row up to `serial` that is
-- visible in `snapshot` has left the queue.
CREATE TABLE streamld.journal_head (
    head bigint PRIMARY KEY,
    serial bigint NOT NULL,
    snapshot pg_snapshot NOT NULL
)
WITH (autovacuum_vacuum_threshold = 500, autovacuum_vacuum_cost_delay = 0);

-- The sweeper's tasks. A task only names a stream; the work follows from the stream's bounds and from sweep_progress.
CREATE TABLE streamld.leftover (
    serial bigint PRIMARY KEY DEFAULT nextval('streamld.journal_serial'),
    written xid8 NOT NULL DEFAULT pg_current_xact_id(),
    stream_id bigint NOT NULL,
    is_deletion boolean NOT NULL DEFAULT false,
    is_waiting boolean NOT NULL DEFAULT false -- Done, except for rows that may still appear; see sweep().
)
WITH (autovacuum_vacuum_threshold = 500, autovacuum_vacuum_cost_delay = 0);

-- Where each part of a stream's sweep resumes. Starting from the beginning would revisit the deleted rows that an open
-- snapshot retains.
CREATE TABLE streamld.sweep_progress (
    stream_id bigint PRIMARY KEY,
    deleted_through bigint NOT NULL DEFAULT 0,
    compacted_through bigint NOT NULL DEFAULT 0,
    tombstones_through bigint NOT NULL DEFAULT 0,
    journal_position bigint NOT NULL DEFAULT 0,
    idempotency_through bigint NOT NULL DEFAULT 0,
    revisit_at bigint -- When more idempotency keys can be deleted.
);

CREATE INDEX sweep_progress_revisit ON streamld.sweep_progress (revisit_at) WHERE revisit_at IS NOT NULL;
