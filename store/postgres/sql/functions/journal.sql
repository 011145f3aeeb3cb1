-- Writing the journal, and polling for changes.

-- New stream epochs indicate a restore and invalidate positions, once per transaction. That does not apply if an import
-- sets the epoch of an unused stream, or if a copy is promoted or adopts upstream's epoch.
CREATE OR REPLACE FUNCTION streamld.renew_journal()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    UPDATE streamld.meta
    SET value = left(replace(gen_random_uuid()::text, '-', ''), 16)
    WHERE key = 'journal_epoch' AND xmin <> pg_current_xact_id()::xid
        AND (SELECT s.last_event_at FROM streamld.stream AS s WHERE s.id = new.id) IS NOT NULL
        AND NOT EXISTS (
            SELECT 1
            FROM streamld.attribute AS a
            WHERE a.stream_id = new.id AND a.name = 'streamld.previous_epoch' AND left(a.value, 16) = old.epoch);
    RETURN NULL;
END
$$;

-- Returns the lowest serial in the queue, or NULL. An open snapshot retains the deleted rows at the start of the index,
-- so the function searches only after the last serial and among the transactions that committed late.
CREATE OR REPLACE FUNCTION streamld.first_queued()
RETURNS bigint
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    -- With a plain min(serial), the planner could scan the primary key from its start.
    RETURN (
        SELECT least(
            (SELECT serial FROM streamld.journal_queue WHERE serial > done.serial ORDER BY serial LIMIT 1),
            (SELECT min(serial + 0)
             FROM (
                SELECT serial FROM streamld.journal_queue WHERE written >= pg_snapshot_xmax(done.snapshot)
                UNION ALL
                SELECT serial FROM streamld.journal_queue WHERE written = ANY (ARRAY(SELECT pg_snapshot_xip(done.snapshot)))
             ) AS late))
        FROM streamld.journal_head AS done
        ORDER BY head DESC
        LIMIT 1);
END
$$;

-- Moves whole rows from the queue to the journal until it has moved p_entries entries, and returns their number. Returns
-- -1 if the server is read-only, or if another session is doing this and p_waits is false. With an empty queue it neither
-- waits nor writes, but still takes the lock if that is free.
CREATE OR REPLACE FUNCTION streamld.assign_positions(p_entries bigint, p_waits boolean)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off
AS $$
DECLARE
    is_read_only boolean := current_setting('transaction_read_only');
    queued record;
    taken tid[];
    starts int[]; -- For each row that is taken, the number of entries before it.
    placed int := 0;
    old_head bigint;
    grown bigint[];
BEGIN
    PERFORM streamld.require_schema();
    IF is_read_only OR NOT pg_try_advisory_xact_lock(1400130628, -3) THEN
        IF streamld.first_queued() IS NULL THEN
            RETURN 0;
        ELSIF is_read_only OR NOT p_waits THEN
            RETURN -1;
        END IF;
        PERFORM pg_advisory_xact_lock(1400130628, -3);
    END IF;

    FOR queued IN
        SELECT ctid, serial, cardinality(stream_ids) AS entries, pg_current_snapshot() AS snapshot
        FROM streamld.journal_queue
        WHERE serial >= (SELECT streamld.first_queued())
        ORDER BY serial
    LOOP
        taken := taken || queued.ctid;
        starts := starts || placed;
        placed := placed + queued.entries;
        EXIT WHEN placed >= p_entries;
    END LOOP;
    IF placed = 0 THEN
        RETURN 0;
    END IF;

    -- A full step can end among rows that committed late. `serial` then moves back.
    UPDATE streamld.journal_head
    SET head = head + placed,
        serial = CASE WHEN placed >= p_entries THEN queued.serial ELSE greatest(serial, queued.serial) END,
        snapshot = queued.snapshot
    WHERE ctid = (SELECT ctid FROM streamld.journal_head ORDER BY head DESC LIMIT 1)
    RETURNING head - placed INTO old_head;

    WITH dequeued AS (
        DELETE FROM streamld.journal_queue AS q
        USING (SELECT unnest(taken), unnest(starts)) AS u (queue_row, start)
        WHERE q.ctid = u.queue_row
        RETURNING q.*, u.start
    ), inserted AS (
        INSERT INTO streamld.journal (position, stream_id, after, through, kind)
        SELECT old_head + start + generate_series(1, cardinality(stream_ids)), unnest(stream_ids), unnest(afters),
            unnest(throughs), kind
        FROM dequeued
        RETURNING stream_id, after, through
    )
    SELECT ARRAY(SELECT stream_id FROM inserted WHERE after / 4096 < through / 4096)
    INTO grown;
    -- The sweeper reconsiders a stream's key checkpoint every 4,096 events.
    IF grown <> '{}' THEN
        INSERT INTO streamld.leftover (stream_id) SELECT DISTINCT unnest(grown);
    END IF;
    RETURN placed;
END
$$;

-- For a gateway's poll: returns the streams that have grown, ended or been deleted since p_snapshot, in which the
-- journal's head was p_position. A change can be reported twice, from the queue and from the journal.
CREATE OR REPLACE FUNCTION streamld.changed_streams(p_snapshot pg_snapshot, p_position bigint, p_limit bigint)
RETURNS TABLE (name text, head bigint, is_closed boolean, deleted_id bigint)
LANGUAGE plpgsql STABLE
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET jit = off
AS $$
#variable_conflict use_column
BEGIN
    -- Transaction IDs beyond the current snapshot come from a dump of another server.
    RETURN QUERY
    SELECT i.name, h.head, h.is_closed, NULL::bigint
    FROM (
        SELECT stream_id FROM streamld.journal WHERE position > p_position
        UNION
        SELECT unnest(stream_ids) FROM streamld.journal_queue
        WHERE written >= pg_snapshot_xmax(p_snapshot) AND written < pg_snapshot_xmax(pg_current_snapshot())
        UNION
        SELECT unnest(stream_ids) FROM streamld.journal_queue WHERE written = ANY (ARRAY(SELECT pg_snapshot_xip(p_snapshot)))
    ) AS c
    CROSS JOIN LATERAL (SELECT name FROM streamld.stream_identity WHERE id = c.stream_id LIMIT 1) AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = c.stream_id ORDER BY generation DESC LIMIT 1) AS h
    UNION ALL
    SELECT name, head, false, stream_id
    FROM streamld.deleted_stream
    WHERE changed >= pg_snapshot_xmax(p_snapshot) AND changed < pg_snapshot_xmax(pg_current_snapshot())
    UNION ALL
    SELECT name, head, false, stream_id FROM streamld.deleted_stream WHERE changed = ANY (ARRAY(SELECT pg_snapshot_xip(p_snapshot)))
    LIMIT p_limit;
END
$$;
