-- Trimming and deleting streams.

-- Implements trim_request (store/engine.hpp) by moving the bounds; the sweeper deletes the rows later.
-- status: 0 trimmed, 1 unknown stream, 2 a saved offset is below the new horizon, 3 the head is not the expected one.
CREATE OR REPLACE FUNCTION streamld.trim_stream(
    p_stream text, p_through bigint, p_dry_run boolean, p_guard boolean, p_expected_head bigint, p_keep_latest boolean,
    p_tombstone_age bigint,
    OUT status int, OUT removed bigint, OUT epoch text, OUT head bigint, OUT horizon bigint, OUT is_closed boolean,
    OUT floor bigint, OUT purged_through bigint, OUT has_trimmed_snapshot boolean, OUT created_at bigint,
    OUT last_event_at bigint
)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET jit = off
AS $$
#variable_conflict use_variable
DECLARE
    id bigint;
    head_row tid;
    tombstone record;
BEGIN
    IF p_dry_run THEN
        id := (SELECT i.id FROM streamld.stream_identity AS i WHERE i.name = p_stream);
    ELSE
        SELECT l.id, l.head_row INTO id, head_row FROM streamld.lock_stream(p_stream) AS l;
    END IF;
    SELECT i.epoch, h.head, h.horizon, h.is_closed, h.floor, h.purged_through, h.has_trimmed_snapshot, i.created_at,
        h.last_event_at
    INTO epoch, head, horizon, is_closed, floor, purged_through, has_trimmed_snapshot, created_at, last_event_at
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE i.id = id;

    removed := greatest(least(p_through, head) - horizon, 0);
    horizon := horizon + removed;
    status := CASE
        WHEN head IS NULL THEN 1
        WHEN head <> p_expected_head THEN 3
        WHEN p_guard AND NOT p_dry_run
            AND EXISTS (SELECT 1 FROM streamld.consumer AS c WHERE c.stream_id = id AND c.saved < horizon) THEN 2
        ELSE 0
    END;
    IF status <> 0 THEN
        RETURN;
    END IF;

    has_trimmed_snapshot := has_trimmed_snapshot OR EXISTS (
        SELECT 1
        FROM streamld.event AS e
        WHERE e.stream_id = id AND e.is_snapshot AND e.sequence > horizon - removed AND e.sequence <= horizon);
    IF p_keep_latest THEN
        FOR tombstone IN
            SELECT e.sequence, e.key, e.created_at + coalesce(e.millisecond, 0) / 1000.0 AS created_at
            FROM streamld.event AS e
            WHERE e.stream_id = id AND e.content_type = 'application/vnd.streamld.tombstone+json'
                AND e.sequence > greatest(floor, purged_through) AND e.sequence <= horizon
            ORDER BY e.sequence
        LOOP
            CONTINUE WHEN tombstone.key IS NULL OR streamld.is_superseded(id, tombstone.key, tombstone.sequence, horizon);
            EXIT WHEN tombstone.created_at + p_tombstone_age > date_part('epoch', clock_timestamp());
            purged_through := tombstone.sequence;
        END LOOP;
    ELSE
        floor := greatest(floor, least(p_through, head));
    END IF;

    IF NOT p_dry_run THEN
        UPDATE streamld.stream_head AS h
        SET horizon = horizon, floor = floor, purged_through = purged_through, has_trimmed_snapshot = has_trimmed_snapshot
        WHERE h.ctid = head_row AND (h.horizon, h.floor, h.purged_through) <> (horizon, floor, purged_through);
    END IF;
END
$$;

-- Deletes a stream and returns it as it was. The sweeper deletes its rows later.
-- status: 0 deleted, 1 unknown stream, 2 a saved offset is below the head, 3 the head or epoch is not the expected one.
CREATE OR REPLACE FUNCTION streamld.remove_stream(
    p_stream text, p_expected_head bigint, p_expected_epoch text, p_guard boolean, p_keep_rule boolean,
    OUT status int, OUT id bigint, OUT epoch text, OUT head bigint, OUT horizon bigint, OUT is_closed boolean,
    OUT floor bigint, OUT purged_through bigint, OUT has_trimmed_snapshot boolean, OUT created_at bigint,
    OUT last_event_at bigint
)
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
AS $$
#variable_conflict use_variable
DECLARE
    head_row tid;
BEGIN
    SELECT l.id, l.head_row INTO id, head_row FROM streamld.lock_stream(p_stream) AS l;
    SELECT i.epoch, h.head, h.horizon, h.is_closed, h.floor, h.purged_through, h.has_trimmed_snapshot, i.created_at,
        h.last_event_at
    INTO epoch, head, horizon, is_closed, floor, purged_through, has_trimmed_snapshot, created_at, last_event_at
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE i.id = id;
    status := CASE
        WHEN id IS NULL THEN 1
        WHEN head <> p_expected_head OR epoch <> p_expected_epoch THEN 3
        WHEN p_guard AND EXISTS (SELECT 1 FROM streamld.consumer AS c WHERE c.stream_id = id AND c.saved < head) THEN 2
        ELSE 0
    END;
    IF status <> 0 THEN
        RETURN;
    END IF;

    -- A mirror needs the epoch of a deleted copy to tell whether upstream has been restored.
    INSERT INTO streamld.meta (key, value)
    SELECT 'deleted_copy:' || p_stream, epoch
    FROM streamld.attribute AS a
    WHERE a.stream_id = id AND a.name = 'streamld.mirrored'
    ON CONFLICT (key) DO UPDATE
    SET value = excluded.value;

    PERFORM pg_advisory_xact_lock_shared(1400130628, hashtext(p_stream COLLATE "C") & 1023); -- See lock_or_create().
    DELETE FROM streamld.stream_head AS h WHERE h.ctid = head_row;
    DELETE FROM streamld.stream_identity AS i WHERE i.id = id;
    DELETE FROM streamld.attribute AS a WHERE a.stream_id = id;
    DELETE FROM streamld.retention_rule AS r WHERE NOT p_keep_rule AND NOT r.is_prefix AND r.name = p_stream;
    -- A transaction that has saved an offset may publish next, so waiting for it could deadlock.
    DELETE FROM streamld.consumer AS c
    WHERE c.stream_id = id
        AND c.name = ANY (ARRAY(SELECT t.name FROM streamld.consumer AS t WHERE t.stream_id = id FOR UPDATE SKIP LOCKED));

    INSERT INTO streamld.journal_queue (stream_ids, afters, throughs, kind)
    VALUES (ARRAY[id], ARRAY[head], ARRAY[head], 2);
    -- The journal entry of the name's previous deletion becomes obsolete too.
    INSERT INTO streamld.leftover (stream_id, is_deletion)
    SELECT id, true
    UNION ALL
    SELECT d.stream_id, true FROM streamld.deleted_stream AS d WHERE d.name = p_stream;
    INSERT INTO streamld.deleted_stream (name, head, stream_id)
    VALUES (p_stream, head, id)
    ON CONFLICT (name) DO UPDATE
    SET head = excluded.head, stream_id = excluded.stream_id, changed = excluded.changed;
END
$$;

CREATE OR REPLACE FUNCTION streamld.delete_stream(stream text)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
DECLARE
    last_head bigint;
BEGIN
    PERFORM streamld.check_name('stream name', stream);
    last_head := (streamld.remove_stream(stream COLLATE "C", NULL, NULL, false, false)).head;
    IF last_head IS NOT NULL THEN
        PERFORM streamld.notify_gateways('*');
    END IF;
    RETURN last_head;
END
$$;
