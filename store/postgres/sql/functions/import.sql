-- Writes that only imports and mirrors need.

-- For imports and mirrors: records deletions without their journal entries, and returns their number. It skips a stream
-- that exists, or was deleted at that head or a higher one. Inserting the name draws an id and excludes other writers.
CREATE OR REPLACE FUNCTION streamld.import_deletions(p_streams text[], p_heads bigint[])
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET jit = off
AS $$
DECLARE
    ids bigint[];
    recorded bigint;
BEGIN
    PERFORM pg_advisory_xact_lock_shared(1400130628, hashtext(name COLLATE "C") & 1023) FROM unnest(p_streams) AS name;
    WITH created AS (
        INSERT INTO streamld.stream_identity (name) SELECT unnest(p_streams) ON CONFLICT (name) DO NOTHING RETURNING id
    )
    SELECT array_agg(id) INTO ids FROM created;

    INSERT INTO streamld.leftover (stream_id, is_deletion)
    SELECT stream_id, true FROM streamld.deleted_stream WHERE name = ANY (p_streams);

    WITH removed AS (DELETE FROM streamld.stream_identity WHERE id = ANY (ids) RETURNING id, name)
    INSERT INTO streamld.deleted_stream AS d (name, head, stream_id)
    SELECT name, max(head), max(id)
    FROM (SELECT name, NULL::bigint AS head, id FROM removed UNION ALL SELECT unnest(p_streams), unnest(p_heads), NULL) AS u
    GROUP BY name
    HAVING max(id) IS NOT NULL
    ON CONFLICT (name) DO UPDATE
    SET head = excluded.head, stream_id = excluded.stream_id, changed = excluded.changed
    WHERE d.head < excluded.head AND d.stream_id < excluded.stream_id;
    GET DIAGNOSTICS recorded = ROW_COUNT;
    RETURN recorded;
END
$$;

-- For imports and mirrors: appends journal entries in the given order. If the positions are 0, the entries are queued.
-- Otherwise the caller holds the lock for journal positions, and has found the queue empty.
CREATE OR REPLACE FUNCTION streamld.import_entries(
    p_positions bigint[], p_kinds bigint[], p_streams text[], p_ids bigint[], p_afters bigint[], p_throughs bigint[]
)
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off SET jit = off
AS $$
DECLARE
    ids bigint[] := ARRAY(
        SELECT CASE u.kind WHEN 2 THEN (SELECT stream_id FROM streamld.deleted_stream WHERE name = u.stream) ELSE u.id END
        FROM unnest(p_kinds, p_streams, p_ids) AS u (kind, stream, id));
    low int := 1;
BEGIN
    IF p_positions[1] > 0 THEN
        INSERT INTO streamld.journal (position, stream_id, after, through, kind)
        SELECT * FROM unnest(p_positions, ids, p_afters, p_throughs, p_kinds);
        UPDATE streamld.journal_head SET head = p_positions[cardinality(ids)];
        -- As in assign_positions().
        INSERT INTO streamld.leftover (stream_id)
        SELECT DISTINCT id FROM unnest(ids, p_afters, p_throughs) AS u (id, after, through) WHERE after / 4096 < through / 4096;
        RETURN;
    END IF;
    FOR high IN 1..cardinality(ids) LOOP
        CONTINUE WHEN p_kinds[high + 1] = p_kinds[low] AND high - low < 255;
        INSERT INTO streamld.journal_queue (stream_ids, afters, throughs, kind)
        VALUES (ids[low:high], p_afters[low:high], p_throughs[low:high], p_kinds[low]);
        low := high + 1;
    END LOOP;
END
$$;

-- For a mirror whose upstream was restored: deletes a copy as if its head had been p_new_head. If the copy is deleted
-- already, gateways learn of the lower head from a second deletion. Returns false if the epoch or the head is not the
-- expected one, and the caller must then roll back.
CREATE OR REPLACE FUNCTION streamld.rewind_copy(p_stream text, p_epoch text, p_head bigint, p_new_head bigint)
RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET enable_seqscan = off
AS $$
DECLARE
    locked record := streamld.lock_or_create(p_stream);
BEGIN
    IF (streamld.remove_stream(p_stream, p_head, CASE WHEN NOT locked.is_new THEN p_epoch END, false, true)).status <> 0 THEN
        RETURN false;
    END IF;
    UPDATE streamld.deleted_stream
    SET head = p_new_head
    WHERE name = p_stream;
    UPDATE streamld.journal_queue
    SET afters = ARRAY[p_new_head], throughs = ARRAY[p_new_head]
    WHERE written = pg_current_xact_id() AND stream_ids = ARRAY[locked.id] AND kind = 2;
    RETURN true;
END
$$;
