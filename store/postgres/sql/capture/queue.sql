-- The queue of captured changes, and the functions that publish them. These objects are not part of the storage
-- format: `streamld capture` creates them.

SELECT pg_advisory_xact_lock(1400130628, -1);

DO $$
BEGIN
    IF to_regclass('streamld.meta') IS NULL THEN
        RAISE EXCEPTION 'streamld: the database has no store' USING HINT = 'Start a gateway first, or apply "streamld sql".';
    ELSIF (SELECT value FROM streamld.meta WHERE key = 'schema_version') IS DISTINCT FROM '2' THEN
        RAISE EXCEPTION 'streamld: this script requires a store in format 2' USING HINT = 'Run "streamld capture" instead.';
    END IF;
END
$$;

-- Returns the position of a new entry in the queue. A sequence would change the application's lastval(), and reading
-- the queue would make SERIALIZABLE writers conflict. The integer part follows the WAL position, which each insert
-- advances, and the fraction distinguishes concurrent writers. With wal_level = minimal, the transaction that created
-- the queue does not log its inserts, so an empty message advances the position.
CREATE OR REPLACE FUNCTION streamld.capture_serial()
RETURNS numeric
LANGUAGE plpgsql
AS $$
DECLARE
    wal_position pg_lsn := pg_current_wal_insert_lsn();
    shift numeric;
BEGIN
    IF current_setting('wal_level') = 'minimal' THEN
        wal_position := pg_logical_emit_message(true, 'streamld', '');
    END IF;
    SELECT o.shift INTO shift FROM streamld.capture_origin AS o;
    RETURN (wal_position - '0/0'::pg_lsn) + shift + pg_backend_pid() * 1e-10;
END
$$;

-- CREATE INDEX IF NOT EXISTS would block the writers of all captured tables, even if the index exists.
DO $$
BEGIN
    IF EXISTS (SELECT 1 FROM pg_class WHERE relnamespace = 'streamld'::regnamespace AND relname = 'capture') THEN
        RETURN;
    END IF;

    CREATE TABLE streamld.capture (
        stream text COLLATE "C" PRIMARY KEY,
        name text NOT NULL UNIQUE, -- The name of the trigger function, and the prefix of the triggers.
        table_name text NOT NULL,
        selection text NOT NULL,   -- The value of --columns.
        definition text NOT NULL,  -- Empty except for a legacy capture; see docs/development/storage.md.
        stream_id bigint NOT NULL
    );

    -- A writer draws `serial` while it holds the row's lock, so the changes of one key are in commit order. Vacuum must
    -- not truncate the table, because that would block the writers.
    CREATE TABLE streamld.capture_queue (
        serial numeric DEFAULT streamld.capture_serial(),
        is_truncate boolean NOT NULL DEFAULT false, -- Deletes all keys that are greater than `key`.
        stream text COLLATE "C" NOT NULL,
        key text COLLATE "C",
        payload json,                               -- NULL for a tombstone.
        problem text,                               -- Why a tombstone replaces the row.
        PRIMARY KEY (stream, serial)
    )
    WITH (autovacuum_vacuum_threshold = 1000, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = false);

    -- Restoring a dump refreshes this view after it loads the queue, so new entries follow the restored ones whatever
    -- the new cluster's WAL position is. capture_attach() populates it with REFRESH, whose result, unlike that of
    -- CREATE, is visible to writers that have an older snapshot.
    CREATE MATERIALIZED VIEW streamld.capture_origin (shift) AS
    SELECT coalesce(floor(max(serial)), 0) + 1 - (pg_current_wal_insert_lsn() - '0/0'::pg_lsn)
    FROM streamld.capture_queue
    WITH NO DATA;

    CREATE TABLE streamld.capture_failure (
        stream text COLLATE "C" NOT NULL,
        problem text NOT NULL,
        changes bigint NOT NULL,
        last_key text,
        PRIMARY KEY (stream, problem)
    );
END
$$;

-- Returns the streams that have queued changes. Gateways poll it.
CREATE OR REPLACE FUNCTION streamld.capture_pending()
RETURNS SETOF text
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $$
BEGIN
    RETURN QUERY
    SELECT c.stream
    FROM streamld.capture AS c
    CROSS JOIN LATERAL (SELECT 1 FROM streamld.capture_queue WHERE stream = c.stream ORDER BY serial DESC LIMIT 1) AS q;
END
$$;

-- Appends events to an open stream that the caller has locked. A NULL payload is a tombstone. An event is omitted if
-- it equals the previous event of its key.
CREATE OR REPLACE FUNCTION streamld.capture_append(
    p_stream text, p_head streamld.stream_head, p_keys text[], p_payloads bytea[]
)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    tombstone constant text := 'application/vnd.streamld.tombstone+json';
    events record;
    appended record;
BEGIN
    SELECT count(*)::int AS count,
        array_agg(key ORDER BY place) AS keys,
        array_agg(coalesce(payload, 'null') ORDER BY place) AS payloads,
        array_agg(CASE WHEN payload IS NULL THEN tombstone END ORDER BY place) AS types,
        array_agg(length(payload) > 128 AND encode(payload, 'escape') ~ '^(?:[^[{]*[[{]){65}' ORDER BY place) AS may_be_deep
    INTO events
    FROM (
        SELECT u.*, lag(coalesce(payload, '')) OVER (PARTITION BY key COLLATE "C" ORDER BY place) AS previous
        FROM unnest(p_keys, p_payloads) WITH ORDINALITY AS u (key, payload, place)
    ) AS c
    WHERE coalesce(payload, '') IS DISTINCT FROM coalesce(previous, (
        -- The range and the order make the planner use event_key, whatever the statistics say.
        SELECT CASE
            WHEN e.sequence <= p_head.floor THEN NULL
            WHEN e.content_type = tombstone THEN ''
            WHEN e.content_type IS NULL THEN e.payload
        END
        FROM streamld.event AS e
        WHERE e.stream_id = p_head.stream_id AND e.key >= c.key AND e.key <= c.key
        ORDER BY e.key DESC, e.sequence DESC
        LIMIT 1));
    IF events.count = 0 THEN
        RETURN;
    END IF;

    SELECT *
    INTO appended
    FROM streamld.append_events(
        ARRAY[p_stream], '{1}', ARRAY[events.count], '{NULL}', '{NULL}', '{NULL}', '{false}',
        array_fill(1, ARRAY[events.count]), ARRAY(SELECT generate_series(1, events.count)), events.keys,
        array_fill(false, ARRAY[events.count]), events.types, events.payloads, '{}', '{}', 0);
    IF appended.status <> 0 THEN
        RAISE EXCEPTION 'streamld: the stream rejected the captured changes with status %', appended.status;
    END IF;

    -- A JSON column can exceed the limit of 64 levels, so gateways must check a payload with more brackets than that.
    IF true = ANY (events.may_be_deep) THEN
        UPDATE streamld.event
        SET is_validated = false
        WHERE stream_id = p_head.stream_id AND sequence > p_head.head AND events.may_be_deep[sequence - p_head.head];
    END IF;
    PERFORM streamld.notify_gateways(appended.head || ' ' || p_stream);
END
$$;

-- Publishes the next 1,000 tombstones of a queued TRUNCATE.
CREATE OR REPLACE FUNCTION streamld.capture_drain_truncate(p_entry streamld.capture_queue, p_head streamld.stream_head)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    keys text[] := '{}';
BEGIN
    WHILE cardinality(keys) < 1000 LOOP
        p_entry.key := (
            SELECT key FROM streamld.event WHERE stream_id = p_head.stream_id AND key > p_entry.key ORDER BY key LIMIT 1);
        EXIT WHEN p_entry.key IS NULL;
        keys := array_append(keys, p_entry.key);
    END LOOP;
    PERFORM streamld.capture_append(p_entry.stream, p_head, keys, '{}');
    IF p_entry.key IS NULL THEN
        DELETE FROM streamld.capture_queue WHERE stream = p_entry.stream AND serial = p_entry.serial;
    ELSE
        UPDATE streamld.capture_queue SET key = p_entry.key WHERE stream = p_entry.stream AND serial = p_entry.serial;
    END IF;
END
$$;

-- Moves up to 1,000 changes, or about 4 MiB, from the queue to the stream. The stream's lock admits one caller at a
-- time, and the move is atomic, so each change is published exactly once. Returns true if more changes may be queued.
-- If p_wait is false and the stream is locked, the function returns false without waiting.
CREATE OR REPLACE FUNCTION streamld.capture_drain(p_stream text, p_wait boolean)
RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET jit = off
AS $$
DECLARE
    locked_id bigint := (SELECT id FROM streamld.stream_identity WHERE name = p_stream);
    locked streamld.stream_head;
    entry streamld.capture_queue;
    serials numeric[] := '{}';
    keys text[] := '{}';
    payloads bytea[] := '{}';
    bytes bigint := 0;
    has_more boolean := false;
BEGIN
    IF p_wait OR locked_id IS NULL THEN
        locked_id := (streamld.lock_or_create(p_stream)).id;
    END IF;
    SELECT *
    INTO locked
    FROM streamld.stream_head
    WHERE stream_id = locked_id
    ORDER BY generation DESC
    LIMIT 1
    FOR NO KEY UPDATE SKIP LOCKED;
    IF NOT FOUND THEN
        RETURN false;
    END IF;

    FOR entry IN SELECT * FROM streamld.capture_queue WHERE stream = p_stream ORDER BY serial LOOP
        has_more := cardinality(serials) = 1000 OR bytes > 4194304 OR entry.is_truncate AND NOT locked.is_closed;
        EXIT WHEN has_more;
        serials := array_append(serials, entry.serial);
        IF locked.is_closed THEN
            entry.problem := 'stream-closed';
        ELSIF octet_length(entry.key) BETWEEN 1 AND 512 AND entry.key !~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN
            keys := array_append(keys, entry.key);
            payloads := array_append(payloads, convert_to(entry.payload::text, 'UTF8'));
            bytes := bytes + coalesce(length(payloads[cardinality(keys)]), 0);
        ELSE
            entry.problem := 'invalid-key';
        END IF;
        IF entry.problem IS NOT NULL THEN
            INSERT INTO streamld.capture_failure AS f (stream, problem, changes, last_key)
            VALUES (p_stream, entry.problem, 1, left(entry.key, 512))
            ON CONFLICT (stream, problem) DO UPDATE
            SET changes = f.changes + 1, last_key = excluded.last_key;
        END IF;
    END LOOP;

    IF cardinality(serials) > 0 THEN
        PERFORM streamld.capture_append(p_stream, locked, keys, payloads);
        -- The range limits the scan if the planner, assuming an empty queue, applies the array only as a filter.
        DELETE FROM streamld.capture_queue
        WHERE stream = p_stream AND serial BETWEEN serials[1] AND serials[cardinality(serials)] AND serial = ANY (serials);
    ELSIF has_more THEN
        PERFORM streamld.capture_drain_truncate(entry, locked);
    END IF;
    RETURN has_more;
END
$$;
