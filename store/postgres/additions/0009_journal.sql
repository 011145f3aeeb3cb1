-- The journal puts all streams into one order (store/journal.hpp). A number that rises with the commits would need one
-- lock for all publishers. So they only queue their entries, and a gateway gives positions to those that have committed.
-- kind: 0 the events behind `after` up to `through`, 1 an end, 2 a deletion.

CREATE SEQUENCE IF NOT EXISTS streamld.journal_serial;

-- A serial is drawn while the stream is held, so those of one stream are in its order. Vacuum must not shorten the table,
-- since publishers would wait for that.
CREATE TABLE IF NOT EXISTS streamld.journal_queue (
    serial bigint PRIMARY KEY DEFAULT nextval('streamld.journal_serial'),
    written xid8 NOT NULL DEFAULT pg_current_xact_id(),
    stream_id bigint NOT NULL,
    after bigint NOT NULL,
    through bigint NOT NULL,
    kind smallint NOT NULL
)
WITH (autovacuum_vacuum_threshold = 1000, autovacuum_vacuum_cost_delay = 0, vacuum_truncate = false);

-- Serves first_unplaced.
CREATE INDEX IF NOT EXISTS journal_queue_written ON streamld.journal_queue (written);

CREATE TABLE IF NOT EXISTS streamld.journal (
    position bigint PRIMARY KEY,
    stream_id bigint NOT NULL,
    after bigint NOT NULL,
    through bigint NOT NULL,
    kind smallint NOT NULL
)
WITH (autovacuum_vacuum_scale_factor = 0.05, autovacuum_freeze_min_age = 0);

-- Serves sweep_piece.
CREATE INDEX IF NOT EXISTS journal_stream ON streamld.journal (stream_id, through);

-- One row, found through its newest version as those of stream_head are. head: the newest position. Each entry up to
-- `serial` that `snapshot` shows has left the queue.
CREATE TABLE IF NOT EXISTS streamld.journal_head (
    head bigint PRIMARY KEY,
    serial bigint NOT NULL,
    snapshot pg_snapshot NOT NULL
)
WITH (autovacuum_vacuum_threshold = 500, autovacuum_vacuum_cost_delay = 0);

-- ---------------------------------------------------------------- writing

-- Behind each statement that changes heads, whoever runs it. The rows are paired by grouping: with the plans that
-- publishers insist on, a join would compare each with each.
CREATE OR REPLACE FUNCTION streamld.queue_entries()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    INSERT INTO streamld.journal_queue (stream_id, after, through, kind)
    SELECT stream_id, min(head), max(head), 0
    FROM (SELECT stream_id, head FROM heads_before UNION ALL SELECT stream_id, head FROM heads_after) AS heads
    GROUP BY stream_id
    HAVING min(head) < max(head);
    RETURN NULL;
END
$$;

-- Behind an end or a trim. A stream ends in a statement of its own, behind that of its last events.
CREATE OR REPLACE FUNCTION streamld.queue_change()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    IF new.is_closed AND old.is_closed IS NOT TRUE THEN
        INSERT INTO streamld.journal_queue (stream_id, after, through, kind)
        VALUES (new.stream_id, new.head, new.head, 1);
    END IF;
    IF new.horizon > old.horizon THEN
        INSERT INTO streamld.leftover (stream_id, first, last, part)
        VALUES (new.stream_id, old.horizon, new.horizon - 1, 'journal');
    END IF;
    RETURN NULL;
END
$$;

-- Behind new epochs of the streams, once in a transaction. An import gives an unused stream its epoch: that is no restore.
CREATE OR REPLACE FUNCTION streamld.renew_journal()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    UPDATE streamld.meta
    SET value = left(replace(gen_random_uuid()::text, '-', ''), 16)
    WHERE key = 'journal_epoch' AND xmin <> pg_current_xact_id()::xid
        AND (SELECT s.last_event_at FROM streamld.stream AS s WHERE s.id = new.id) IS NOT NULL;
    RETURN NULL;
END
$$;

-- ---------------------------------------------------------------- giving positions

-- The lowest serial in the queue; NULL where it is empty. While a snapshot is open anywhere, all that has left the queue
-- still stands at the start of its index. So we look behind the last serial, and for the transactions that came late.
CREATE OR REPLACE FUNCTION streamld.first_unplaced()
RETURNS bigint
LANGUAGE plpgsql STABLE
AS $$
DECLARE
    done record;
BEGIN
    SELECT serial, snapshot
    INTO done
    FROM streamld.journal_head
    ORDER BY head DESC
    LIMIT 1;
    RETURN (
        WITH candidate AS MATERIALIZED (
            (SELECT serial FROM streamld.journal_queue WHERE serial > done.serial ORDER BY serial LIMIT 1)
            UNION ALL
            SELECT serial FROM streamld.journal_queue WHERE written >= pg_snapshot_xmax(done.snapshot)
            UNION ALL
            SELECT serial FROM streamld.journal_queue WHERE written = ANY (ARRAY(SELECT pg_snapshot_xip(done.snapshot)))
        )
        SELECT min(serial)
        FROM candidate);
END
$$;

-- Gives positions to at most p_rows entries, and says to how many. -1: there are some, but this server takes no writes, or
-- somebody else is at it and p_waits is false. With an empty queue it neither locks nor writes.
CREATE OR REPLACE FUNCTION streamld.gateway_place(p_rows bigint, p_waits boolean)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET jit = off
AS $$
DECLARE
    head_before bigint;
    step record;
BEGIN
    IF streamld.first_unplaced() IS NULL THEN
        RETURN 0;
    ELSIF current_setting('transaction_read_only')::boolean THEN
        RETURN -1;
    ELSIF p_waits THEN
        PERFORM pg_advisory_xact_lock(1400130628, -3);
    ELSIF NOT pg_try_advisory_xact_lock(1400130628, -3) THEN
        RETURN -1;
    END IF;

    head_before := (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1);
    WITH taken AS (
        DELETE FROM streamld.journal_queue
        WHERE ctid = ANY (ARRAY(
            SELECT ctid
            FROM streamld.journal_queue
            WHERE serial >= (SELECT streamld.first_unplaced())
            ORDER BY serial
            LIMIT p_rows))
        RETURNING serial, stream_id, after, through, kind
    ), placed AS (
        INSERT INTO streamld.journal (position, stream_id, after, through, kind)
        SELECT head_before + row_number() OVER (ORDER BY serial), stream_id, after, through, kind
        FROM taken
    )
    SELECT count(*) AS placed, max(serial) AS serial, pg_current_snapshot() AS snapshot
    INTO step
    FROM taken;

    -- A full step may end among late entries: then `serial` goes back.
    UPDATE streamld.journal_head
    SET head = head + step.placed,
        serial = CASE WHEN step.placed = p_rows THEN step.serial ELSE greatest(serial, step.serial) END,
        snapshot = step.snapshot
    WHERE head = head_before AND step.placed > 0;
    RETURN step.placed;
END
$$;

-- ---------------------------------------------------------------- reading

-- At most p_entries among the next p_rows rows. A last row has the journal's epoch, how far it was looked at (`place`,
-- unless the page is full) and its head (`through`).
CREATE OR REPLACE FUNCTION streamld.gateway_journal(p_after bigint, p_prefix text, p_entries bigint, p_rows bigint)
RETURNS TABLE (place bigint, kind smallint, stream text, epoch text, after bigint, through bigint)
LANGUAGE plpgsql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $$
#variable_conflict use_column
DECLARE
    newest bigint := (SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1);
    looked bigint := newest;
BEGIN
    IF p_entries > 0 AND newest - p_after > p_rows THEN
        looked := coalesce(
            (SELECT position FROM streamld.journal WHERE position > p_after ORDER BY position OFFSET p_rows - 1 LIMIT 1),
            newest);
    END IF;
    RETURN QUERY
    SELECT j.position, j.kind, named.name, named.epoch, j.after, j.through
    FROM streamld.journal AS j
    CROSS JOIN LATERAL (
        SELECT s.name, s.epoch
        FROM streamld.stream AS s
        WHERE j.kind <> 2 AND s.id = j.stream_id AND left(s.name, length(p_prefix)) = p_prefix AND s.horizon <= j.through
        UNION ALL
        SELECT d.name, ''
        FROM streamld.deleted_stream AS d
        WHERE j.kind = 2 AND d.stream_id = j.stream_id AND left(d.name, length(p_prefix)) = p_prefix
        LIMIT 1
    ) AS named
    WHERE j.position > p_after AND j.position <= looked
    ORDER BY j.position
    LIMIT p_entries;

    place := looked;
    -- A renewal counts by itself: it may find no stream, or come before a loading dump has brought the triggers.
    SELECT left(encode(sha256(convert_to(concat(min(value COLLATE "C"), ' ', max(value COLLATE "C")), 'UTF8')), 'hex'), 16)
    INTO epoch
    FROM streamld.meta
    WHERE key IN ('journal_epoch', 'epochs_renewed');
    through := newest;
    RETURN NEXT;
END
$$;
