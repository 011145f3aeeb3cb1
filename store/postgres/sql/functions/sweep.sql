-- The sweeper deletes rows that no reader can see. Each part of a stream's sweep has a function that lists these rows in
-- order, with the mark after which the part resumes. The planner inlines these functions, so one statement sweeps many
-- streams, and reads no more rows than its budget has units. A row costs 1, and so do 512 bytes of payload.

CREATE OR REPLACE FUNCTION streamld.queue_sweep()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    INSERT INTO streamld.leftover (stream_id) VALUES (new.stream_id);
    RETURN NULL;
END
$$;

CREATE OR REPLACE FUNCTION streamld.sweep_events(p_id bigint, p_after bigint, p_through bigint)
RETURNS TABLE (mark bigint, id tid, cost int, key text)
LANGUAGE sql STABLE
AS $$
    SELECT sequence, ctid, 1 + pg_column_size(payload) / 512, key
    FROM streamld.event
    WHERE p_after < p_through AND stream_id = p_id AND sequence > p_after AND sequence <= p_through
    ORDER BY sequence
$$;

CREATE OR REPLACE FUNCTION streamld.sweep_tombstones(p_id bigint, p_after bigint, p_through bigint)
RETURNS TABLE (mark bigint, id tid)
LANGUAGE sql STABLE
AS $$
    SELECT sequence, ctid
    FROM streamld.event
    WHERE p_after < p_through AND stream_id = p_id AND sequence > p_after AND sequence <= p_through
        AND content_type = 'application/vnd.streamld.tombstone+json'
    ORDER BY sequence
$$;

-- Lists the entries below the horizon, except for the newest deletion of a name. The recursion stops at the first entry
-- that stays, whereas a filter would read all the later ones.
CREATE OR REPLACE FUNCTION streamld.sweep_journal(p_id bigint, p_after bigint, p_horizon bigint)
RETURNS TABLE (mark bigint, id tid)
LANGUAGE sql STABLE
AS $$
    WITH RECURSIVE walk (mark, id) AS (
        SELECT p_after, NULL::tid
        UNION ALL
        SELECT j.position, j.ctid
        FROM walk
        CROSS JOIN LATERAL (
            SELECT ctid, *
            FROM streamld.journal
            WHERE stream_id = ANY (ARRAY[p_id]) AND position > walk.mark
            ORDER BY stream_id, position
            LIMIT 1
        ) AS j
        WHERE j.through < p_horizon
            AND (j.kind <> 2 OR (SELECT true FROM streamld.deleted_stream WHERE stream_id = p_id LIMIT 1) IS NULL)
    )
    SELECT * FROM walk WHERE id IS NOT NULL
$$;

-- Lists the idempotency keys of trimmed events up to the first one that is not yet p_age seconds old. That one has a time
-- for another visit, an hour after it expires.
CREATE OR REPLACE FUNCTION streamld.sweep_idempotency_keys(p_id bigint, p_after bigint, p_horizon bigint, p_age bigint)
RETURNS TABLE (mark bigint, id tid, revisit_at bigint)
LANGUAGE sql STABLE
AS $$
    WITH RECURSIVE walk (mark, id, revisit_at) AS (
        SELECT p_after, NULL::tid, NULL::bigint
        UNION ALL
        SELECT k.*
        FROM walk
        CROSS JOIN LATERAL (
            SELECT last, ctid, CASE WHEN created_at + p_age + 1 > date_part('epoch', now()) THEN created_at + p_age + 3600 END
            FROM streamld.idempotency
            WHERE stream_id = p_id AND last > walk.mark AND last <= p_horizon
            ORDER BY last
            LIMIT 1
        ) AS k
        WHERE walk.revisit_at IS NULL
    )
    SELECT * FROM walk WHERE id IS NOT NULL
$$;

-- Lists all parts, followed by an end. The tombstones follow the compaction, because deleting one before the older events
-- of its key would make one of those visible again.
CREATE OR REPLACE FUNCTION streamld.sweep_stream(p_id bigint, p_is_deleted boolean)
RETURNS TABLE (part text, mark bigint, id tid, cost int, key text)
LANGUAGE sql STABLE
AS $$
    SELECT item.*
    FROM (
        SELECT 9007199254740992, 9007199254740992, 0 WHERE p_is_deleted
        UNION ALL
        (SELECT floor, horizon, purged_through FROM streamld.stream_head WHERE stream_id = p_id ORDER BY generation DESC LIMIT 1)
        LIMIT 1
    ) AS h (floor, horizon, purged_through)
    LEFT JOIN LATERAL (SELECT * FROM streamld.sweep_progress WHERE stream_id = p_id LIMIT 1) AS p ON true
    CROSS JOIN LATERAL (
        SELECT 'trim', *
        FROM streamld.sweep_events(p_id, coalesce(p.deleted_through, 0), h.floor)
        UNION ALL
        SELECT 'compaction', *
        FROM streamld.sweep_events(p_id, greatest(p.compacted_through, h.floor), h.horizon)
        UNION ALL
        SELECT 'purge', *, 1, NULL
        FROM streamld.sweep_tombstones(p_id, greatest(p.tombstones_through, h.floor), h.purged_through)
        UNION ALL
        SELECT 'journal', *, 1, NULL
        FROM streamld.sweep_journal(p_id, coalesce(p.journal_position, 0), h.horizon)
        UNION ALL
        SELECT CASE WHEN revisit_at IS NULL THEN 'idempotency' ELSE 'revisit' END, coalesce(revisit_at, mark), id,
            (revisit_at IS NULL)::int, NULL
        FROM streamld.sweep_idempotency_keys(
            p_id, coalesce(p.idempotency_through, 0), h.horizon, CASE WHEN NOT p_is_deleted THEN 86400 END)
        OFFSET 0
    ) AS item
    UNION ALL
    SELECT 'end', NULL, NULL, 8, NULL
    OFFSET 0
$$;

-- Sweeps distinct streams in order until the budget is spent. `finished` is the number of those that are done.
CREATE OR REPLACE FUNCTION streamld.sweep_streams(p_ids bigint[], p_deleted boolean[], p_budget bigint, OUT finished int)
LANGUAGE plpgsql
AS $$
BEGIN
    WITH item AS (
        SELECT *
        FROM (
            SELECT *, sum(cost) OVER (ROWS UNBOUNDED PRECEDING) - cost AS spent
            FROM unnest(p_ids, p_deleted) AS u (stream_id, is_deleted)
            CROSS JOIN streamld.sweep_stream(u.stream_id, u.is_deleted)
            LIMIT p_budget + 1
        ) AS listed
        WHERE spent < p_budget
    ), compacted AS (
        SELECT stream_id, key, min(mark) AS first, array_agg(id ORDER BY mark DESC) AS ids
        FROM item
        WHERE part = 'compaction' AND key IS NOT NULL
        GROUP BY stream_id, key
    ), deleted_events AS (
        -- Compaction keeps the newest event of each key, so at most one precedes those of this step.
        DELETE FROM streamld.event
        WHERE ctid = ANY (ARRAY(
            SELECT id FROM item WHERE part IN ('trim', 'purge') OR part = 'compaction' AND key IS NULL
            UNION ALL
            SELECT unnest(ids[2:] || (
                SELECT ctid
                FROM streamld.event
                WHERE stream_id = c.stream_id AND key >= c.key AND (key, sequence) < (c.key, c.first)
                ORDER BY key DESC, sequence DESC
                LIMIT 1))
            FROM compacted AS c))
    ), deleted_entries AS (
        DELETE FROM streamld.journal WHERE ctid = ANY (ARRAY(SELECT id FROM item WHERE part = 'journal'))
    ), deleted_keys AS (
        DELETE FROM streamld.idempotency WHERE ctid = ANY (ARRAY(SELECT id FROM item WHERE part = 'idempotency'))
    ), saved AS (
        INSERT INTO streamld.sweep_progress AS p (
            stream_id, deleted_through, compacted_through, tombstones_through, journal_position, idempotency_through, revisit_at
        )
        SELECT stream_id,
            max(CASE part WHEN 'trim' THEN mark ELSE 0 END),
            max(CASE part WHEN 'compaction' THEN mark ELSE 0 END),
            max(CASE part WHEN 'purge' THEN mark ELSE 0 END),
            max(CASE part WHEN 'journal' THEN mark ELSE 0 END),
            max(CASE part WHEN 'idempotency' THEN mark ELSE 0 END),
            max(CASE part WHEN 'revisit' THEN mark END)
        FROM item
        WHERE part <> 'end'
        GROUP BY stream_id
        ON CONFLICT (stream_id) DO UPDATE
        SET deleted_through = greatest(p.deleted_through, excluded.deleted_through),
            compacted_through = greatest(p.compacted_through, excluded.compacted_through),
            tombstones_through = greatest(p.tombstones_through, excluded.tombstones_through),
            journal_position = greatest(p.journal_position, excluded.journal_position),
            idempotency_through = greatest(p.idempotency_through, excluded.idempotency_through),
            revisit_at = excluded.revisit_at
    )
    SELECT count(*)
    INTO finished
    FROM item
    WHERE part = 'end';
END
$$;

-- Rewrites a stream's key checkpoint once the stream has as many new events as keys, so the cost per event is constant. A
-- stream with too many keys is tried again when its head has doubled. Returns the cost.
CREATE OR REPLACE FUNCTION streamld.checkpoint_keys(p_id bigint, p_floor bigint, p_head bigint, p_purged bigint)
RETURNS bigint
LANGUAGE plpgsql
AS $$
DECLARE
    keys_max constant int := 100000;
    previous record;
    key_total bigint;
BEGIN
    SELECT through, CASE WHEN keys IS NULL THEN through ELSE key_count END AS distance, keys IS NOT NULL AS has_keys
    INTO previous
    FROM streamld.key_checkpoint
    WHERE stream_id = p_id;
    IF p_head - p_floor < 2048 THEN
        DELETE FROM streamld.key_checkpoint WHERE stream_id = p_id;
        RETURN 0;
    ELSIF p_head - previous.through < greatest(previous.distance, 2048)
        AND (previous.through >= p_purged OR NOT previous.has_keys) THEN
        RETURN 0;
    END IF;
    INSERT INTO streamld.key_checkpoint (stream_id, through, key_count, keys, sequences, tombstones)
    SELECT p_id, p_head, count(*),
        CASE WHEN count(*) <= keys_max THEN array_agg(key) END,
        CASE WHEN count(*) <= keys_max THEN array_agg(sequence) END,
        CASE WHEN count(*) <= keys_max THEN array_agg(is_tombstone) END
    FROM streamld.newest_per_key(p_id, p_floor, p_head, p_purged, keys_max + 1)
    HAVING count(*) > 0
    ON CONFLICT (stream_id) DO UPDATE
    SET through = excluded.through, key_count = excluded.key_count, keys = excluded.keys, sequences = excluded.sequences,
        tombstones = excluded.tombstones
    RETURNING key_count INTO key_total;
    RETURN coalesce(key_total, 0);
END
$$;

-- Archives the deletions (see tables.sql) in the next part of the journal, and returns true if more parts remain. The
-- newest entries stay.
CREATE OR REPLACE FUNCTION streamld.archive_deletions(p_budget bigint)
RETURNS boolean
LANGUAGE plpgsql
AS $$
DECLARE
    done bigint;
    target bigint;
BEGIN
    SELECT coalesce((SELECT value::bigint FROM streamld.meta WHERE key = 'deletions_archived'), 0),
        head - streamld.unarchived_entries()
    INTO done, target
    FROM streamld.journal_head
    ORDER BY head DESC
    LIMIT 1;
    -- Smaller steps would make every round of a quiet store write.
    IF NOT FOUND OR target - done < 512 THEN
        RETURN false;
    END IF;

    WITH scanned AS (
        SELECT ctid AS id, position, kind
        FROM streamld.journal
        WHERE position > done AND position <= target
        ORDER BY position
        LIMIT 8 * p_budget
    ), archived AS (
        UPDATE streamld.journal
        SET position = -position, stream_id = -stream_id
        WHERE ctid = ANY (ARRAY(SELECT id FROM scanned WHERE kind = 2 LIMIT p_budget))
        RETURNING position
    )
    INSERT INTO streamld.meta (key, value)
    VALUES ('deletions_archived', coalesce(
        (SELECT max(-position) FROM archived HAVING count(*) = p_budget),
        (SELECT max(position) FROM scanned HAVING count(*) = 8 * p_budget),
        target))
    ON CONFLICT (key) DO UPDATE
    SET value = excluded.value
    RETURNING value::bigint INTO done;
    RETURN done < target;
END
$$;

-- Works on the tasks from p_from on (all if NULL) until the budget is spent. The caller continues after last_serial. With
-- is_unfinished, it returns to that task at the end of the round, so that a large trim does not delay the others.
-- Each round ends with a step of archive_deletions(), which asks for another round in the same way.
CREATE OR REPLACE FUNCTION streamld.sweep(
    p_from bigint, p_budget bigint, OUT last_serial bigint, OUT is_unfinished boolean, OUT is_at_end boolean
)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET jit = off
AS $$
DECLARE
    tasks_max bigint := p_budget / 8 + 1; -- The end of a stream costs 8.
    checkpoint_cost bigint := 0;
    tasks record;
    finished int;
    stream record;
    deleted bigint[];
    snapshot pg_snapshot := pg_current_snapshot();
BEGIN
    is_unfinished := false;
    is_at_end := true;
    IF current_setting('transaction_read_only')::boolean OR NOT pg_try_advisory_xact_lock(1400130628, -4) THEN
        RETURN;
    END IF;
    PERFORM streamld.require_schema();
    WITH due AS (
        UPDATE streamld.sweep_progress
        SET revisit_at = NULL
        WHERE p_from IS NULL AND revisit_at <= date_part('epoch', now())::bigint
        RETURNING stream_id
    )
    INSERT INTO streamld.leftover (stream_id)
    SELECT stream_id
    FROM due;

    -- A task is repeated until the earlier journal entries have left the queue. A deletion then waits until it is settled:
    -- the transactions that could still save an offset for the stream must have ended.
    WITH task AS (
        SELECT *, is_deletion AND (SELECT id FROM streamld.stream_identity WHERE id = stream_id) IS NULL AS is_deleted
        FROM streamld.leftover
        CROSS JOIN LATERAL (
            SELECT coalesce(serial < (SELECT streamld.first_queued()), true),
                NOT is_deletion OR written NOT BETWEEN pg_snapshot_xmin(snapshot) AND pg_snapshot_xmax(snapshot)
        ) AS s (is_dequeued, is_settled)
        WHERE serial >= coalesce(p_from, -9223372036854775807) AND (is_settled OR NOT is_waiting)
        ORDER BY serial
        LIMIT tasks_max
    )
    SELECT array_agg(stream_id ORDER BY first) AS ids, array_agg(is_deleted ORDER BY first) AS deleted,
        array_agg(first ORDER BY first) AS firsts, max(last) AS last, sum(count) AS count,
        ARRAY(SELECT serial FROM task WHERE is_dequeued AND is_settled) AS removable,
        ARRAY(SELECT serial FROM task WHERE is_dequeued AND NOT is_settled) AS waiting
    INTO tasks
    FROM (
        SELECT stream_id, bool_or(is_deleted) AS is_deleted, min(serial) AS first, max(serial) AS last, count(*)
        FROM task
        GROUP BY stream_id
    ) AS by_stream;
    IF tasks.ids IS NULL THEN
        is_unfinished := streamld.archive_deletions(p_budget);
        last_serial := CASE WHEN is_unfinished THEN coalesce(p_from, 0) END;
        RETURN;
    END IF;

    finished := streamld.sweep_streams(tasks.ids, tasks.deleted, p_budget);
    -- The checkpoints have the same budget again.
    FOR stream IN
        SELECT u.place, h.*
        FROM unnest(tasks.ids[:finished]) WITH ORDINALITY AS u (id, place)
        CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = u.id ORDER BY generation DESC LIMIT 1) AS h
        WHERE h.head - h.floor >= 2048 OR (SELECT true FROM streamld.key_checkpoint WHERE stream_id = u.id)
    LOOP
        checkpoint_cost := checkpoint_cost
            + streamld.checkpoint_keys(stream.stream_id, stream.floor, stream.head, stream.purged_through);
        IF checkpoint_cost >= p_budget THEN
            finished := stream.place;
            EXIT;
        END IF;
    END LOOP;

    -- IS TRUE makes the planner use a hash table instead of a join.
    WITH finished_stream AS (
        SELECT unnest(tasks.ids[:finished])
    ), postponed AS (
        UPDATE streamld.leftover
        SET is_waiting = true
        WHERE serial = ANY (tasks.waiting) AND (stream_id IN (TABLE finished_stream)) IS TRUE
    ), removed AS (
        DELETE FROM streamld.leftover
        WHERE serial = ANY (tasks.removable) AND (stream_id IN (TABLE finished_stream)) IS TRUE
        RETURNING stream_id, is_deletion
    )
    SELECT array_agg(stream_id)
    INTO deleted
    FROM removed
    WHERE is_deletion AND tasks.deleted[array_position(tasks.ids, stream_id)];
    IF deleted IS NOT NULL THEN
        DELETE FROM streamld.consumer WHERE stream_id = ANY (deleted);
        DELETE FROM streamld.idempotency WHERE stream_id = ANY (deleted);
        DELETE FROM streamld.key_expiry WHERE stream_id = ANY (deleted);
        DELETE FROM streamld.key_checkpoint WHERE stream_id = ANY (deleted);
        DELETE FROM streamld.sweep_progress WHERE stream_id = ANY (deleted);
        DELETE FROM streamld.journal AS j
        WHERE stream_id = ANY (ARRAY(SELECT -unnest(deleted)))
            AND (SELECT true FROM streamld.deleted_stream WHERE stream_id = -j.stream_id LIMIT 1) IS NULL;
    END IF;

    -- The caller skips an unfinished stream only if that stream has had the whole budget.
    is_unfinished := finished = 0;
    last_serial := CASE WHEN is_unfinished THEN tasks.firsts[1] ELSE coalesce(tasks.firsts[finished + 1] - 1, tasks.last) END;
    is_at_end := finished = cardinality(tasks.ids) AND tasks.count < tasks_max;
    IF is_at_end THEN
        is_unfinished := streamld.archive_deletions(p_budget);
    END IF;
END
$$;
