-- Finding the entries of the queue without passing the deleted ones, which any open snapshot retains.
--
-- capture_progress lists the streams that had entries in one snapshot, each with its lowest serial. All other entries
-- belong to transactions that this snapshot does not show. That stays true whoever adds or removes entries, so the
-- triggers and relays of earlier scripts need not know the table. Without a usable list, readers scan the primary key.

IF to_regclass('streamld.capture_progress') IS NULL THEN
    -- Logical replication ignores an unlogged table, so replicas do not need it. A crash empties it, which is harmless.
    CREATE UNLOGGED TABLE streamld.capture_progress (
        step bigint NOT NULL,    -- Only the row version with the highest step counts.
        snapshot pg_snapshot,
        firsts jsonb,            -- {stream: serial}, or NULL if too many streams had entries.
        rebuild_at timestamptz,  -- When to try again in that case.
        -- A restored dump has foreign transaction IDs. These columns then differ from xmin and from the queue's file.
        written xid8,
        queue oid
    )
    WITH (autovacuum_vacuum_threshold = 500, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = false);
    CREATE INDEX capture_progress_newest ON streamld.capture_progress (step);
    -- A role that could dump the schema still can.
    EXECUTE coalesce((
        SELECT 'GRANT SELECT ON streamld.capture_progress TO ' || string_agg(coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'), ', ')
        FROM pg_class, aclexplode(relacl)
        WHERE oid = 'streamld.capture_queue'::regclass AND privilege_type = 'SELECT'), '');
END IF;

-- Returns a lower bound of the serials of each stream that may have entries in the caller's snapshot, or NULL if the
-- streams are unknown. `is_unsaved` says that the relay should save the result, or rebuild the list if it is NULL.
CREATE OR REPLACE FUNCTION streamld.capture_queued(OUT firsts jsonb, OUT snapshot pg_snapshot, OUT is_unsaved boolean)
LANGUAGE plpgsql STABLE
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $$
DECLARE
    entries_max constant int := 100000;
    saved record;
    running xid8;
    low xid8;
    -- The inclusive ranges of the transaction IDs to search.
    lows xid8[];
    highs xid8[];
BEGIN
    IF pg_is_in_recovery() THEN
        RETURN; -- A standby cannot read an unlogged table.
    END IF;
    snapshot := pg_current_snapshot();
    SELECT p.*, p.xmin = p.written::xid AND p.queue = pg_relation_filenode('streamld.capture_queue') AS is_local,
        ARRAY(SELECT id FROM pg_snapshot_xip(p.snapshot) AS id WHERE pg_visible_in_snapshot(id, capture_queued.snapshot)) AS ended,
        ARRAY(SELECT pg_snapshot_xip(capture_queued.snapshot)) AS running
    INTO saved
    FROM streamld.capture_progress AS p
    ORDER BY step DESC
    LIMIT 1;
    IF saved.is_local IS NOT TRUE OR saved.firsts IS NULL THEN
        is_unsaved := to_regclass('streamld.capture_queue_written') IS NOT NULL
            AND (saved.is_local IS NOT TRUE OR saved.rebuild_at <= clock_timestamp());
        RETURN;
    END IF;

    -- A snapshot never lists its own transaction. The ranges omit the other running ones, which can have many entries.
    lows := saved.ended || array_remove(ARRAY[pg_current_xact_id_if_assigned()], NULL);
    highs := lows;
    low := least(pg_snapshot_xmax(saved.snapshot), saved.written);
    FOREACH running IN ARRAY saved.running || pg_snapshot_xmax(snapshot) LOOP
        CONTINUE WHEN running < low;
        lows := lows || low;
        highs := highs || (running::text::bigint - 1)::text::xid8;
        low := (running::text::bigint + 1)::text::xid8;
    END LOOP;

    SELECT count(*) > 0,
        CASE WHEN coalesce(sum(entries), 0) < entries_max THEN
            saved.firsts || coalesce(jsonb_object_agg(stream, least(first, (saved.firsts -> stream)::numeric)), '{}')
        END
    INTO is_unsaved, firsts
    FROM (
        SELECT stream, min(serial) AS first, count(*) AS entries
        FROM (
            SELECT q.*
            FROM (SELECT unnest(lows), unnest(highs)) AS r (low, high)
            CROSS JOIN LATERAL (SELECT stream, serial FROM streamld.capture_queue WHERE written BETWEEN r.low AND r.high OFFSET 0) AS q
            LIMIT entries_max
        ) AS entry
        GROUP BY stream
    ) AS added;
END
$$;

-- Returns the lowest serial that a stream's entries can have, or NULL if it has none.
CREATE OR REPLACE FUNCTION streamld.capture_first_serial(p_firsts jsonb, p_stream text)
RETURNS numeric
LANGUAGE sql IMMUTABLE
AS $$
    SELECT CASE WHEN p_firsts IS NULL THEN -1e30 ELSE (p_firsts -> p_stream)::numeric END
$$;

-- Returns the entries of the streams from p_low up to, but not including, p_high.
CREATE OR REPLACE FUNCTION streamld.capture_entries(p_low text, p_high text)
RETURNS TABLE (stream text, serial numeric, key text)
LANGUAGE sql STABLE
AS $$
    SELECT entry.*
    FROM streamld.capture_queued() AS queued
    CROSS JOIN LATERAL (
        SELECT q.*
        FROM jsonb_each(queued.firsts) AS f (name, first)
        CROSS JOIN LATERAL (SELECT stream, serial, key FROM streamld.capture_queue WHERE stream = name AND serial >= first::numeric OFFSET 0) AS q
        WHERE name COLLATE "C" >= p_low AND name COLLATE "C" < p_high
        UNION ALL
        (SELECT stream, serial, key FROM streamld.capture_queue WHERE queued.firsts IS NULL AND stream >= p_low AND stream < p_high OFFSET 0)
    ) AS entry
$$;

-- Returns the first entry of each stream, without using the list.
CREATE OR REPLACE FUNCTION streamld.capture_first_entries()
RETURNS TABLE (stream text, serial numeric)
LANGUAGE sql STABLE
AS $$
    WITH RECURSIVE first AS (
        (SELECT stream, serial FROM streamld.capture_queue ORDER BY stream, serial LIMIT 1)
        UNION ALL
        SELECT q.*
        FROM first
        CROSS JOIN LATERAL (SELECT stream, serial FROM streamld.capture_queue WHERE stream > first.stream ORDER BY stream, serial LIMIT 1) AS q)
    TABLE first
$$;

-- Saves a result of capture_queued() without the entries that have been removed since, or rebuilds the list. It never
-- waits, because an older list is correct too. Each step of the relay rewrites the list, so its length is limited.
CREATE OR REPLACE FUNCTION streamld.capture_save_progress(p_firsts jsonb, p_snapshot pg_snapshot, p_is_unsaved boolean)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    streams_max constant int := 1000;
    streams int;
    remaining jsonb;
BEGIN
    IF p_firsts IS NOT NULL THEN
        SELECT count(*), coalesce(jsonb_object_agg(name, serial), '{}')
        INTO streams, remaining
        FROM jsonb_each(p_firsts) AS f (name, first)
        CROSS JOIN LATERAL (SELECT serial FROM streamld.capture_queue WHERE stream = name AND serial >= first::numeric ORDER BY serial LIMIT 1) AS q;
    ELSIF p_is_unsaved THEN
        SELECT count(*), coalesce(jsonb_object_agg(stream, serial), '{}'), pg_current_snapshot()
        INTO streams, remaining, p_snapshot
        FROM (SELECT * FROM streamld.capture_first_entries() LIMIT streams_max + 1) AS listed;
    END IF;

    -- No capture has an empty name, so this lock is free for the table. Rebuilding takes at most a tenth of the time.
    IF (p_is_unsaved OR remaining <> p_firsts) IS TRUE AND streamld.capture_lock('', false) THEN
        IF p_firsts IS NULL THEN
            INSERT INTO streamld.capture_progress (step) SELECT 0 WHERE (SELECT max(step) FROM streamld.capture_progress) IS NULL;
        END IF;
        UPDATE streamld.capture_progress
        SET step = step + 1, snapshot = p_snapshot, firsts = CASE WHEN streams <= streams_max THEN remaining END,
            rebuild_at = clock_timestamp() + 9 * (clock_timestamp() - statement_timestamp()),
            written = pg_current_xact_id(), queue = pg_relation_filenode('streamld.capture_queue')
        WHERE ctid = (SELECT ctid FROM streamld.capture_progress ORDER BY step DESC LIMIT 1);
    END IF;
END
$$;

-- Finds the entries that another server has written, which logical replication or a restore of data can bring. The list
-- can miss their transaction IDs, so the first entry of each such stream gets a local one. Their serials do not order
-- them among the local changes either, so the capture needs a repair. The search also reads the deleted entries, so
-- gateways call it rarely.
CREATE OR REPLACE FUNCTION streamld.capture_check_queue()
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $$
DECLARE
    entry record;
BEGIN
    FOR entry IN
        SELECT s.capture, f.stream, f.serial
        FROM streamld.capture_queued() AS queued
        CROSS JOIN streamld.capture_first_entries() AS f
        JOIN streamld.capture_scope AS s ON f.stream >= s.low AND f.stream < s.high
        WHERE (f.serial >= streamld.capture_first_serial(queued.firsts, f.stream)) IS NOT TRUE
            OR (SELECT max(serial) FROM streamld.capture_queue WHERE stream = f.stream) > (SELECT streamld.capture_serial())
        ORDER BY s.capture
    LOOP
        PERFORM streamld.capture_lock(entry.capture);
        IF to_regclass('streamld.capture_queue_written') IS NOT NULL THEN
            UPDATE streamld.capture_queue SET written = DEFAULT WHERE stream = entry.stream COLLATE "C" AND serial = entry.serial;
        END IF;
        INSERT INTO streamld.capture_stale (stream, problem)
        SELECT entry.capture, 'changes-missed'
        EXCEPT SELECT stream, problem FROM streamld.capture_stale WHERE NOT is_repairing;
    END LOOP;
END
$$;
