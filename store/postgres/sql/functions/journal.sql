-- Writing and reading the journal.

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
    WHERE changed >= pg_snapshot_xmin(p_snapshot) AND changed < pg_snapshot_xmax(pg_current_snapshot())
        AND NOT pg_visible_in_snapshot(changed, p_snapshot)
    LIMIT p_limit;
END
$$;

-- Returns the lowest p_count positions of these streams after p_after. It widens a range of positions until the range has
-- enough entries, because reading p_count entries of every stream would be too expensive.
CREATE OR REPLACE FUNCTION streamld.merge_positions(p_ids bigint[], p_after bigint, p_head bigint, p_count bigint)
RETURNS bigint[]
LANGUAGE plpgsql STABLE
AS $$
DECLARE
    firsts bigint[];
    positions bigint[];
    width bigint := p_count;
BEGIN
    -- With a plain equality instead of ANY, the planner could scan the primary key for the requested order.
    SELECT array_agg(id ORDER BY position), array_agg(position ORDER BY position)
    INTO p_ids, firsts
    FROM unnest(p_ids) AS u (id)
    CROSS JOIN LATERAL (
        SELECT position
        FROM streamld.journal
        WHERE stream_id = ANY (ARRAY[u.id]) AND position > p_after
        ORDER BY stream_id, position
        LIMIT 1
    ) AS j;
    WHILE firsts IS NOT NULL LOOP
        SELECT array_agg(position ORDER BY position)
        INTO positions
        FROM unnest(p_ids[:p_count], firsts[:p_count]) AS u (id, first)
        CROSS JOIN LATERAL (
            SELECT position
            FROM streamld.journal
            WHERE stream_id = ANY (ARRAY[u.id]) AND position BETWEEN u.first AND firsts[1] + width
            ORDER BY stream_id, position
            LIMIT p_count
        ) AS j
        WHERE u.first <= firsts[1] + width;
        EXIT WHEN cardinality(positions) >= p_count OR firsts[1] + width >= p_head;
        width := least(width * greatest(2 * p_count / cardinality(positions), 4), p_head);
    END LOOP;
    RETURN coalesce(positions[:p_count], '{}');
END
$$;

-- Returns the positions of at most p_count entries with this prefix, among the p_rows entries after p_after.
CREATE OR REPLACE FUNCTION streamld.scan_positions(p_prefix text, p_after bigint, p_rows bigint, p_count bigint)
RETURNS bigint[]
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    RETURN ARRAY(
        SELECT position
        FROM (SELECT * FROM streamld.journal WHERE position > p_after ORDER BY position LIMIT p_rows) AS j
        WHERE p_prefix = '' OR starts_with(CASE j.kind
            WHEN 2 THEN (SELECT name FROM streamld.deleted_stream WHERE stream_id = j.stream_id LIMIT 1)
            ELSE (SELECT name FROM streamld.stream_identity WHERE id = j.stream_id)
        END, p_prefix)
        ORDER BY position
        LIMIT p_count);
END
$$;

-- Returns at most p_count entries, followed by a row without `kind` whose `place` says how far the journal was searched.
CREATE OR REPLACE FUNCTION streamld.read_journal(p_after bigint, p_prefix text, p_count bigint)
RETURNS TABLE (place bigint, kind smallint, stream text, epoch text, after bigint, through bigint)
LANGUAGE plpgsql STABLE
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET jit = off
AS $$
#variable_conflict use_column
DECLARE
    newest bigint := (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1);
    prefix_end text := p_prefix || repeat(chr(1114111), 128);
    scan_rows bigint := 4096;
    ids bigint[];
    positions bigint[];
BEGIN
    place := p_after;
    IF p_count = 0 OR p_after >= newest THEN
        RETURN NEXT;
        RETURN;
    END IF;

    -- A sample predicts how many entries a scan would need to fill the page. A merge is cheaper if the prefix matches
    -- fewer than half as many streams.
    IF p_prefix <> '' AND newest - p_after > 128 THEN
        scan_rows := least(newest - p_after, 100000,
            p_count * 64 / nullif(cardinality(streamld.scan_positions(p_prefix, p_after, 64, 64)), 0));
        ids := ARRAY(
            SELECT id FROM streamld.stream_identity WHERE name BETWEEN p_prefix AND prefix_end
            UNION ALL
            SELECT stream_id FROM streamld.deleted_stream WHERE name BETWEEN p_prefix AND prefix_end
            LIMIT scan_rows / 2);
    END IF;
    IF cardinality(ids) < scan_rows / 2 THEN
        positions := streamld.merge_positions(ids, p_after, newest, p_count);
        place := coalesce(positions[p_count], newest);
    ELSE
        scan_rows := greatest(scan_rows, 4096);
        positions := streamld.scan_positions(p_prefix, p_after, scan_rows, p_count);
        place := coalesce(
            positions[p_count],
            (SELECT position FROM streamld.journal WHERE position > p_after ORDER BY position OFFSET scan_rows - 1 LIMIT 1),
            newest);
    END IF;

    RETURN QUERY
    SELECT j.position, j.kind, named.name, named.epoch, j.after, j.through
    FROM streamld.journal AS j
    CROSS JOIN LATERAL (
        SELECT s.name, s.epoch
        FROM streamld.stream AS s
        WHERE j.kind <> 2 AND s.id = j.stream_id AND s.horizon <= j.through
        UNION ALL
        SELECT d.name, ''
        FROM streamld.deleted_stream AS d
        WHERE j.kind = 2 AND d.stream_id = j.stream_id
        LIMIT 1
    ) AS named
    WHERE j.position = ANY (positions)
    ORDER BY j.position;
    RETURN NEXT;
END
$$;

-- For a reader at the journal's end: assigns positions, and returns all entries after p_after with their events. A row
-- has the columns of queries/read_pages.sql without `scanned`, followed by those of queries/read_journal.sql. An entry has
-- one row for each event, or one row without an event. A row without `stream` only carries the journal's state. There is
-- no row if the reader is p_count or more entries behind, or if the server cannot assign positions.
--
-- The entries have equal shares of p_bytes, and so do the events of an entry. An event counts as at least 512 bytes, and
-- is omitted if it exceeds its share, so the payloads of a bulk load are not read.
CREATE OR REPLACE FUNCTION streamld.follow_journal(p_after bigint, p_count bigint, p_bytes bigint)
RETURNS TABLE (
    epoch text, head bigint, horizon bigint, is_closed boolean, floor bigint, purged_through bigint,
    has_trimmed_snapshot boolean, close_reason text,
    sequence bigint, created_at bigint, millisecond smallint, is_snapshot boolean, is_validated boolean, content_type text,
    key text, payload bytea, attributes text, has_json_wrapper boolean,
    place bigint, kind smallint, stream text, stream_epoch text, after bigint, through bigint, end_reason text,
    journal_head bigint, journal_epoch text, journal_origins text
)
LANGUAGE plpgsql
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET jit = off SET lock_timeout = '1s'
AS $$
#variable_conflict use_column
DECLARE
    placed bigint := streamld.assign_positions(p_count, true);
BEGIN
    -- Lateral joins preserve the order of the entries. The epoch must equal that of queries/read_journal.sql.
    RETURN QUERY
    SELECT entry.*, state.head,
        left(encode(sha256(convert_to(concat(least(seed, renewal), ' ', greatest(seed, renewal)), 'UTF8')), 'hex'), 16),
        (SELECT value FROM streamld.meta WHERE key = 'journal_origins')
    FROM (
        SELECT head, (SELECT value COLLATE "C" FROM streamld.meta WHERE key = 'journal_epoch') AS seed,
            (SELECT value COLLATE "C" FROM streamld.meta WHERE key = 'epochs_renewed') AS renewal
        FROM streamld.journal_head
        ORDER BY head DESC
        LIMIT 1
    ) AS state
    LEFT JOIN LATERAL (
        SELECT i.epoch, h.head, h.horizon, h.is_closed, h.floor, h.purged_through, h.has_trimmed_snapshot, h.close_reason,
            e.sequence, e.created_at, e.millisecond, e.is_snapshot, e.is_validated, e.content_type, e.key, e.payload,
            e.attributes, e.has_json_wrapper, j.position, j.kind,
            CASE
                WHEN j.kind = 2 THEN (SELECT name FROM streamld.deleted_stream WHERE stream_id = j.stream_id LIMIT 1)
                WHEN h.horizon <= j.through THEN i.name
            END,
            i.epoch, j.after, j.through, CASE WHEN j.kind = 1 THEN h.close_reason END
        FROM (
            SELECT *, p_bytes / greatest((state.head - p_after) * (through - after), 1) AS share
            FROM streamld.journal
            WHERE position > p_after
            ORDER BY position
            OFFSET 0
        ) AS j
        LEFT JOIN LATERAL (SELECT * FROM streamld.stream_identity WHERE id = j.stream_id OFFSET 0) AS i ON true
        LEFT JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h ON true
        LEFT JOIN LATERAL (
            SELECT *
            FROM streamld.event
            WHERE j.share >= 512 AND stream_id = i.id AND sequence > greatest(j.after, h.horizon) AND sequence <= j.through
                AND octet_length(payload) + coalesce(octet_length(attributes), 0) <= j.share
            ORDER BY sequence
        ) AS e ON true
        OFFSET 0
    ) AS entry ON true
    WHERE placed BETWEEN 0 AND p_count - 1 AND state.head - p_after < p_count;
END
$$;
