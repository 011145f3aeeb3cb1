-- Rows that nobody can read any more, and that any gateway deletes in pieces: those of deleted streams, and the journal's
-- entries of trimmed events.

-- part: the table. first, last: the numbers whose rows are left. The serial is behind those of the entries that it means.
CREATE TABLE IF NOT EXISTS streamld.leftover (
    serial bigint PRIMARY KEY DEFAULT nextval('streamld.journal_serial'),
    written xid8 NOT NULL DEFAULT pg_current_xact_id(),
    stream_id bigint NOT NULL,
    first bigint NOT NULL,
    last bigint NOT NULL,
    part text NOT NULL
)
WITH (autovacuum_vacuum_threshold = 500, autovacuum_vacuum_cost_delay = 0);

-- Deletes a piece of about the weight p_room: a row weighs 1, and so do 512 bytes of payload. Says what it weighed, which
-- is less than p_room only where nothing is left, and at which number it ended.
CREATE OR REPLACE FUNCTION streamld.sweep_piece(p_left streamld.leftover, p_room bigint, OUT weight bigint, OUT ended bigint)
LANGUAGE plpgsql
AS $$
BEGIN
    IF p_left.part = 'journal' THEN
        WITH gone AS (
            DELETE FROM streamld.journal
            WHERE ctid = ANY (ARRAY(
                SELECT ctid
                FROM streamld.journal
                WHERE stream_id = p_left.stream_id AND through BETWEEN p_left.first AND p_left.last
                    AND (kind <> 2 OR NOT EXISTS (SELECT 1 FROM streamld.deleted_stream WHERE stream_id = p_left.stream_id))
                ORDER BY through
                LIMIT p_room))
            RETURNING through
        )
        SELECT count(*), max(through) INTO weight, ended FROM gone;
    ELSIF EXISTS (SELECT 1 FROM streamld.stream_identity WHERE id = p_left.stream_id) THEN
        weight := 0; -- A dump has brought the stream back.
    ELSIF p_left.part = 'event' THEN
        WITH next AS (
            SELECT place, sequence, own, sum(own) OVER (ORDER BY sequence) AS total
            FROM (
                SELECT ctid AS place, sequence, 1 + pg_column_size(payload) / 512 AS own
                FROM streamld.event
                WHERE stream_id = p_left.stream_id AND sequence >= p_left.first
                ORDER BY sequence
                LIMIT p_room
            ) AS e
        ), gone AS (
            DELETE FROM streamld.event
            WHERE ctid = ANY (ARRAY(SELECT place FROM next WHERE total - own < p_room))
        )
        SELECT coalesce(max(total), 0), max(sequence) INTO weight, ended FROM next WHERE total - own < p_room;
    ELSIF p_left.part = 'idempotency' THEN
        WITH gone AS (
            DELETE FROM streamld.idempotency
            WHERE ctid = ANY (ARRAY(
                SELECT ctid
                FROM streamld.idempotency
                WHERE stream_id = p_left.stream_id AND last >= p_left.first
                ORDER BY last
                LIMIT p_room))
            RETURNING last
        )
        SELECT count(*), max(last) INTO weight, ended FROM gone;
    ELSE
        DELETE FROM streamld.consumer
        WHERE stream_id = p_left.stream_id;
        weight := 0;
    END IF;
END
$$;

-- Sweeps leftovers from the serial p_from on, up to the weight p_room. Returns where to go on; NULL at the end.
-- Entries must have left the queue first. Offsets that were being saved during a deletion wait for the transactions that
-- are older than it.
CREATE OR REPLACE FUNCTION streamld.gateway_sweep(p_from bigint, p_room bigint)
RETURNS bigint
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $$
DECLARE
    one streamld.leftover;
    piece record;
BEGIN
    IF current_setting('transaction_read_only')::boolean THEN
        RETURN NULL;
    END IF;
    FOR one IN
        SELECT *
        FROM streamld.leftover
        WHERE serial >= p_from AND CASE part
            WHEN 'journal' THEN coalesce(serial < (SELECT streamld.first_unplaced()), true)
            WHEN 'consumer' THEN
                written NOT BETWEEN pg_snapshot_xmin(pg_current_snapshot()) AND pg_snapshot_xmax(pg_current_snapshot())
            ELSE true
        END
        ORDER BY serial
        FOR UPDATE SKIP LOCKED
    LOOP
        piece := streamld.sweep_piece(one, p_room);
        IF piece.weight < p_room THEN
            DELETE FROM streamld.leftover WHERE serial = one.serial;
        ELSE
            UPDATE streamld.leftover SET first = piece.ended WHERE serial = one.serial;
        END IF;
        p_room := p_room - piece.weight - 10; -- Looking has its weight, too.
        IF p_room <= 0 THEN
            RETURN one.serial;
        END IF;
    END LOOP;
    RETURN NULL;
END
$$;
