-- Trimming and deleting streams.

-- Returns the bounds that streams would have after a trim (trim_request in store/requests.hpp). `place` is the index into
-- the arrays. A stream has no row if it is missing, or if its element of p_throughs is NULL.
CREATE OR REPLACE FUNCTION streamld.plan_trims(
    p_ids bigint[], p_throughs bigint[], p_guards boolean[], p_keep_latest boolean[], p_tombstone_ages bigint[]
)
RETURNS TABLE (
    place bigint, head_row tid, head bigint, is_closed boolean, last_event_at bigint, horizon bigint, removed bigint,
    is_guarded boolean, floor bigint, has_trimmed_snapshot boolean, purged_through bigint
)
LANGUAGE plpgsql STABLE
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET jit = off
AS $$
#variable_conflict use_column
BEGIN
    RETURN QUERY
    SELECT u.place, h.ctid AS head_row, h.head, h.is_closed, h.last_event_at, n.horizon, n.horizon - h.horizon AS removed,
        u.has_guard AND EXISTS (SELECT FROM streamld.consumer WHERE stream_id = u.id AND saved < n.horizon) AS is_guarded,
        CASE WHEN u.keep_latest THEN h.floor ELSE greatest(h.floor, least(u.through, h.head)) END AS floor,
        h.has_trimmed_snapshot OR EXISTS (
            SELECT FROM streamld.event WHERE stream_id = u.id AND is_snapshot AND sequence > h.horizon AND sequence <= n.horizon
        ) AS has_trimmed_snapshot,
        -- The purge ends before the first kept tombstone that is too young. IS NOT NULL would invite a scan of event_key.
        coalesce(CASE WHEN u.keep_latest THEN (
            WITH kept AS NOT MATERIALIZED (
                SELECT sequence, created_at + coalesce(millisecond, 0) / 1000.0 + u.tombstone_age AS expires_at
                FROM streamld.event
                WHERE stream_id = u.id AND content_type = 'application/vnd.streamld.tombstone+json'
                    AND sequence > greatest(h.floor, h.purged_through) AND sequence <= n.horizon
                    AND length(key) > 0 AND NOT streamld.is_superseded(u.id, key, sequence, n.horizon)
            )
            SELECT sequence
            FROM kept
            WHERE sequence < coalesce(
                (SELECT sequence FROM kept WHERE expires_at > date_part('epoch', clock_timestamp()) ORDER BY sequence LIMIT 1),
                n.horizon + 1)
            ORDER BY sequence DESC
            LIMIT 1
        ) END, h.purged_through) AS purged_through
    FROM unnest(p_ids, p_throughs, p_guards, p_keep_latest, p_tombstone_ages) WITH ORDINALITY
        AS u (id, through, has_guard, keep_latest, tombstone_age, place)
    CROSS JOIN LATERAL (SELECT ctid, * FROM streamld.stream_head WHERE stream_id = u.id ORDER BY generation DESC LIMIT 1) AS h
    CROSS JOIN LATERAL (SELECT greatest(h.horizon, least(u.through, h.head))) AS n (horizon)
    WHERE u.through IS NOT NULL;
END
$$;

-- Trims distinct streams that the caller has locked, except for those in which the guard finds a saved offset below the
-- new horizon. It only moves the bounds; the sweeper deletes the rows later.
CREATE OR REPLACE FUNCTION streamld.trim_streams(
    p_ids bigint[], p_throughs bigint[], p_guards boolean[], p_keep_latest boolean[], p_tombstone_ages bigint[]
)
RETURNS TABLE (place bigint, removed bigint, horizon bigint)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_hashjoin = off SET enable_mergejoin = off
SET jit = off
AS $$
BEGIN
    RETURN QUERY
    WITH planned AS (
        SELECT * FROM streamld.plan_trims(p_ids, p_throughs, p_guards, p_keep_latest, p_tombstone_ages) WHERE NOT is_guarded
    ), moved AS (
        UPDATE streamld.stream_head AS h
        SET horizon = p.horizon, floor = p.floor, purged_through = p.purged_through, has_trimmed_snapshot = p.has_trimmed_snapshot
        FROM planned AS p
        WHERE h.ctid = p.head_row AND (h.horizon, h.floor, h.purged_through) <> (p.horizon, p.floor, p.purged_through)
    )
    SELECT p.place, p.removed, p.horizon
    FROM planned AS p;
END
$$;

-- Locks and trims one stream, and returns its new bounds.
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
BEGIN
    IF p_dry_run THEN
        id := (SELECT i.id FROM streamld.stream_identity AS i WHERE i.name = p_stream);
    ELSE
        id := (streamld.lock_stream(p_stream)).id;
    END IF;
    SELECT CASE WHEN p.head <> p_expected_head THEN 3 WHEN p.is_guarded AND NOT p_dry_run THEN 2 ELSE 0 END,
        p.removed, i.epoch, p.head, p.horizon, p.is_closed, p.floor, p.purged_through, p.has_trimmed_snapshot, i.created_at,
        p.last_event_at, p.head_row
    INTO status, removed, epoch, head, horizon, is_closed, floor, purged_through, has_trimmed_snapshot, created_at,
        last_event_at, head_row
    FROM streamld.stream_identity AS i,
        streamld.plan_trims(ARRAY[id], ARRAY[p_through], ARRAY[p_guard], ARRAY[p_keep_latest], ARRAY[p_tombstone_age]) AS p
    WHERE i.id = id;
    status := coalesce(status, 1);
    IF status = 0 AND NOT p_dry_run THEN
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
