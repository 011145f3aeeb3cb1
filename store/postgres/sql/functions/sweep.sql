-- The sweeper deletes rows that no reader can see. Each function below resumes after `done`, and spends part of `budget`:
-- a row costs 1, and so do 512 bytes of payload. If it leaves a positive budget, it has finished.

CREATE OR REPLACE FUNCTION streamld.queue_sweep()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    INSERT INTO streamld.leftover (stream_id) VALUES (new.stream_id);
    RETURN NULL;
END
$$;

-- Deletes the events up to p_through. With p_keep_latest it keeps the newest one of each key. At most one event per key
-- then remains up to `done`, so each key in a batch supersedes at most one event before the batch.
CREATE OR REPLACE FUNCTION streamld.sweep_events(
    p_id bigint, p_through bigint, p_keep_latest boolean, INOUT done bigint, INOUT budget bigint
)
LANGUAGE plpgsql
AS $$
BEGIN
    IF budget <= 0 OR done >= p_through THEN
        RETURN;
    END IF;
    WITH batch AS (
        SELECT *
        FROM (
            SELECT *, sum(cost) OVER (ORDER BY sequence) AS total
            FROM (
                SELECT ctid, sequence, key, 1 + pg_column_size(payload) / 512 AS cost
                FROM streamld.event
                WHERE stream_id = p_id AND sequence > done AND sequence <= p_through
                ORDER BY sequence
                LIMIT budget
            ) AS e
        ) AS e
        WHERE total - cost < budget
    ), kept AS (
        SELECT key, max(sequence) AS sequence
        FROM batch
        WHERE p_keep_latest AND key IS NOT NULL
        GROUP BY key
    ), deleted AS (
        DELETE FROM streamld.event
        WHERE ctid = ANY (ARRAY(
            SELECT ctid FROM batch WHERE sequence NOT IN (SELECT sequence FROM kept)
            UNION ALL
            SELECT (
                SELECT ctid
                FROM streamld.event
                WHERE stream_id = p_id AND key >= kept.key AND (key, sequence) <= (kept.key, done)
                ORDER BY key DESC, sequence DESC
                LIMIT 1)
            FROM kept))
    )
    SELECT coalesce(max(sequence), done), budget - coalesce(max(total), 0)
    INTO done, budget
    FROM batch;
END
$$;

CREATE OR REPLACE FUNCTION streamld.sweep_tombstones(p_id bigint, p_through bigint, INOUT done bigint, INOUT budget bigint)
LANGUAGE plpgsql
AS $$
BEGIN
    WITH deleted AS (
        DELETE FROM streamld.event
        WHERE ctid = ANY (ARRAY(
            SELECT ctid
            FROM streamld.event
            WHERE stream_id = p_id AND content_type = 'application/vnd.streamld.tombstone+json'
                AND sequence > done AND sequence <= p_through
            ORDER BY sequence
            LIMIT greatest(budget, 0)))
        RETURNING sequence
    )
    SELECT coalesce(max(sequence), done), budget - count(*)
    INTO done, budget
    FROM deleted;
END
$$;

-- Deletes the entries below the horizon, except for the newest deletion of a name.
CREATE OR REPLACE FUNCTION streamld.sweep_journal(p_id bigint, p_horizon bigint, INOUT done bigint, INOUT budget bigint)
LANGUAGE plpgsql
AS $$
DECLARE
    entry record;
    obsolete tid[];
BEGIN
    FOR entry IN
        SELECT ctid, position, through < p_horizon
            AND (kind <> 2 OR NOT EXISTS (SELECT 1 FROM streamld.deleted_stream WHERE stream_id = p_id)) AS is_obsolete
        FROM streamld.journal
        WHERE stream_id = ANY (ARRAY[p_id]) AND position > done
        ORDER BY stream_id, position
    LOOP
        EXIT WHEN budget <= 0 OR NOT entry.is_obsolete;
        obsolete := obsolete || entry.ctid;
        done := entry.position;
        budget := budget - 1;
    END LOOP;
    DELETE FROM streamld.journal WHERE ctid = ANY (obsolete);
END
$$;

-- Deletes the idempotency keys of trimmed events once they are p_age seconds old. If it stops at a younger key, it
-- schedules another visit an hour after that key expires.
CREATE OR REPLACE FUNCTION streamld.sweep_idempotency_keys(
    p_id bigint, p_horizon bigint, p_age bigint, INOUT done bigint, INOUT budget bigint, OUT revisit_at bigint
)
LANGUAGE plpgsql
AS $$
DECLARE
    entry record;
    expired tid[];
BEGIN
    FOR entry IN
        SELECT ctid, last, created_at + p_age AS expires_at
        FROM streamld.idempotency
        WHERE stream_id = p_id AND last > done AND last <= p_horizon
        ORDER BY last
    LOOP
        IF entry.expires_at + 1 > date_part('epoch', now()) THEN
            revisit_at := entry.expires_at + 3600;
        END IF;
        EXIT WHEN budget <= 0 OR revisit_at IS NOT NULL;
        expired := expired || entry.ctid;
        done := entry.last;
        budget := budget - 1;
    END LOOP;
    DELETE FROM streamld.idempotency WHERE ctid = ANY (expired);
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

CREATE OR REPLACE FUNCTION streamld.sweep_stream(p_id bigint, p_is_deleted boolean, INOUT budget bigint)
LANGUAGE plpgsql
AS $$
DECLARE
    h streamld.stream_head;
    p streamld.sweep_progress;
BEGIN
    SELECT * INTO h FROM streamld.stream_head WHERE stream_id = p_id ORDER BY generation DESC LIMIT 1;
    IF p_is_deleted THEN
        h.floor := 9007199254740992;
        h.horizon := h.floor;
    END IF;
    IF h.horizon > 0 THEN
        SELECT * INTO p FROM streamld.sweep_progress WHERE stream_id = p_id;
        IF NOT FOUND THEN
            INSERT INTO streamld.sweep_progress (stream_id) VALUES (p_id) RETURNING * INTO p;
        END IF;
        SELECT * INTO p.deleted_through, budget
        FROM streamld.sweep_events(p_id, h.floor, false, p.deleted_through, budget);
        IF h.floor < h.horizon THEN
            SELECT * INTO p.compacted_through, budget
            FROM streamld.sweep_events(p_id, h.horizon, true, greatest(p.compacted_through, h.floor), budget);
            -- Deleting a tombstone before the older events of its key would make one of them visible again.
            SELECT * INTO p.tombstones_through, budget
            FROM streamld.sweep_tombstones(p_id, least(h.purged_through, p.compacted_through), p.tombstones_through, budget);
        END IF;
        SELECT * INTO p.journal_position, budget
        FROM streamld.sweep_journal(p_id, h.horizon, p.journal_position, budget);
        SELECT * INTO p.idempotency_through, budget, p.revisit_at
        FROM streamld.sweep_idempotency_keys(
            p_id, h.horizon, CASE WHEN NOT p_is_deleted THEN 86400 END, p.idempotency_through, budget);
        UPDATE streamld.sweep_progress AS t
        SET deleted_through = p.deleted_through, compacted_through = p.compacted_through,
            tombstones_through = p.tombstones_through, journal_position = p.journal_position,
            idempotency_through = p.idempotency_through, revisit_at = p.revisit_at
        WHERE t.stream_id = p_id AND t IS DISTINCT FROM p;
    END IF;
    IF budget > 0 AND h.head IS NOT NULL THEN
        budget := greatest(budget - streamld.checkpoint_keys(p_id, h.floor, h.head, h.purged_through), 1);
    END IF;
END
$$;

-- Works on the tasks from p_from on (all if NULL) until the budget is spent. last_serial is the last task that it worked
-- on, which may be unfinished. The caller continues after it, so that a large trim does not delay the others.
CREATE OR REPLACE FUNCTION streamld.sweep(
    p_from bigint, p_budget bigint, OUT last_serial bigint, OUT is_unfinished boolean, OUT is_at_end boolean
)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET jit = off
AS $$
DECLARE
    task record;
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
    FOR task IN
        SELECT *, is_deletion AND (SELECT id FROM streamld.stream_identity WHERE id = stream_id) IS NULL AS is_deleted
        FROM streamld.leftover
        CROSS JOIN LATERAL (
            SELECT coalesce(serial < (SELECT streamld.first_queued()), true),
                NOT is_deletion OR written NOT BETWEEN pg_snapshot_xmin(snapshot) AND pg_snapshot_xmax(snapshot)
        ) AS s (is_dequeued, is_settled)
        WHERE serial >= coalesce(p_from, -9223372036854775807) AND (is_settled OR NOT is_waiting)
        ORDER BY serial
    LOOP
        p_budget := streamld.sweep_stream(task.stream_id, task.is_deleted, p_budget);
        is_unfinished := p_budget <= 0;
        IF NOT is_unfinished AND task.is_dequeued AND task.is_settled THEN
            DELETE FROM streamld.leftover WHERE serial = task.serial;
            IF task.is_deleted THEN
                DELETE FROM streamld.consumer WHERE stream_id = task.stream_id;
                DELETE FROM streamld.idempotency WHERE stream_id = task.stream_id;
                DELETE FROM streamld.key_expiry WHERE stream_id = task.stream_id;
                DELETE FROM streamld.key_checkpoint WHERE stream_id = task.stream_id;
                DELETE FROM streamld.sweep_progress WHERE stream_id = task.stream_id;
            END IF;
        ELSIF NOT is_unfinished AND task.is_dequeued THEN
            UPDATE streamld.leftover SET is_waiting = true WHERE serial = task.serial;
        END IF;
        p_budget := p_budget - 30;
        last_serial := task.serial;
        is_at_end := p_budget > 0;
        EXIT WHEN NOT is_at_end;
    END LOOP;
END
$$;
