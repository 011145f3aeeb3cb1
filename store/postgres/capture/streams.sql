-- Detecting what others do to a capture's streams.

-- A template has too many streams to inspect, so a trigger records each trim that removes a tenant's rows. It fires for
-- the trim's task for the sweeper, because creating a trigger on stream_head would block all publishers.
CREATE OR REPLACE FUNCTION streamld.capture_record_trim()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET enable_seqscan = off SET jit = off
AS $$
BEGIN
    INSERT INTO streamld.capture_stale (stream, problem)
    SELECT capture, 'rows-trimmed'
    FROM streamld.capture_scope
    WHERE starts_with((SELECT name FROM streamld.stream_identity WHERE id = NEW.stream_id), prefix)
        AND EXISTS (
            SELECT 1
            FROM streamld.event
            WHERE stream_id = NEW.stream_id
                AND sequence <= (SELECT floor FROM streamld.stream_head WHERE stream_id = NEW.stream_id ORDER BY generation DESC LIMIT 1))
        -- The lock keeps a repair from starting before this trim has committed.
        AND NOT EXISTS (SELECT 1 FROM streamld.capture_stale WHERE stream = capture AND problem = 'rows-trimmed' AND NOT is_repairing FOR SHARE);
    RETURN NULL;
END
$$;

-- Another trigger records each deletion of a stream that still has rows. The sweeper removes its events only later.
CREATE OR REPLACE FUNCTION streamld.capture_record_deletion()
RETURNS trigger
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off
AS $$
DECLARE
    template constant text := (SELECT capture FROM streamld.capture_scope WHERE starts_with(NEW.name, prefix));
BEGIN
    IF template IS NULL THEN
        RETURN NULL;
    END IF;
    DELETE FROM streamld.capture_head WHERE stream_id = NEW.stream_id;
    PERFORM FROM streamld.capture_stale WHERE stream = template AND problem = 'stream-deleted' AND NOT is_repairing FOR SHARE;
    IF NOT FOUND THEN
        INSERT INTO streamld.capture_stale (stream, problem)
        SELECT template, 'stream-deleted' FROM streamld.newest_per_key(NEW.stream_id, 0, NEW.head, 0, NULL) WHERE NOT is_tombstone LIMIT 1;
    END IF;
    RETURN NULL;
END
$$;

-- Records a problem if one of these streams, or any captured stream if p_streams is NULL, has an event with a key after
-- the capture's last append. A trigger would slow down every publish, so gateways call this for streams that have grown.
-- Earlier scripts append without saving the heads, so their captures are exempt.
CREATE OR REPLACE FUNCTION streamld.capture_check_heads(p_streams text[])
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off SET enable_sort = off SET jit = off
AS $$
DECLARE
    suspects constant text[] := ARRAY(
        SELECT name
        FROM unnest(coalesce(p_streams, ARRAY(
            SELECT name FROM streamld.capture_scope JOIN streamld.stream_identity ON name >= low AND name < high))) AS u (name)
        WHERE (
            SELECT (
                SELECT true
                FROM streamld.event
                WHERE stream_id = i.id AND sequence > coalesce((SELECT head FROM streamld.capture_saved_head(i.id)), 0)
                    AND length(key) > 0
                ORDER BY sequence
                LIMIT 1)
            FROM streamld.stream_identity AS i
            WHERE i.name = u.name COLLATE "C"));
BEGIN
    IF suspects = '{}' THEN
        RETURN;
    END IF;
    INSERT INTO streamld.capture_stale (stream, problem)
    SELECT capture, 'direct-publish'
    FROM streamld.capture_scope
    JOIN streamld.capture_record ON stream = capture AND fingerprint ? 'tables'
    WHERE EXISTS (SELECT 1 FROM unnest(suspects) AS name WHERE name >= low AND name < high)
    EXCEPT SELECT stream, problem FROM streamld.capture_stale WHERE NOT is_repairing;
END
$$;

-- The caller must hold the capture's lock.
CREATE OR REPLACE FUNCTION streamld.capture_save_heads(p_ids bigint[])
RETURNS void
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off SET jit = off
AS $$
BEGIN
    INSERT INTO streamld.capture_head (stream_id, head)
    SELECT id, h.head
    FROM unnest(p_ids) AS id
    CROSS JOIN LATERAL (SELECT head FROM streamld.stream_head WHERE stream_id = id ORDER BY generation DESC LIMIT 1) AS h
    WHERE h.head IS DISTINCT FROM (SELECT head FROM streamld.capture_head WHERE stream_id = id)
    ON CONFLICT (stream_id) DO UPDATE
    SET head = excluded.head;
END
$$;
