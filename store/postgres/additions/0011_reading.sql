-- The newest event of each key, and pages of many streams at once.
--   SELECT key, payload_text FROM streamld.latest('prices') WHERE NOT deleted;

-- For each key the number of its newest event up to p_through, where that is behind p_after; in no order. It steps through
-- event_key from the last key to the first, so that one look finds both the next key and its newest event. Only that
-- index has the order that is asked for, whatever the statistics say.
CREATE OR REPLACE FUNCTION streamld.gateway_latest(p_id bigint, p_after bigint, p_through bigint)
RETURNS SETOF bigint
LANGUAGE sql STABLE
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $$
    WITH RECURSIVE newest (key, sequence) AS (
        (
            SELECT key, sequence
            FROM streamld.event
            WHERE stream_id = p_id AND key IS NOT NULL AND p_after < p_through
            ORDER BY key DESC, sequence DESC
            LIMIT 1
        )
        UNION ALL
        SELECT e.key, e.sequence
        FROM newest AS n
        CROSS JOIN LATERAL (
            -- An event that is too new leads to an older one of its key, if there is one.
            SELECT key, sequence
            FROM streamld.event
            WHERE stream_id = p_id AND key IS NOT NULL
                AND (key, sequence) <= (n.key, CASE WHEN n.sequence > p_through THEN p_through ELSE 0 END)
            ORDER BY key DESC, sequence DESC
            LIMIT 1
        ) AS e
    )
    SELECT sequence
    FROM newest
    WHERE sequence > p_after AND sequence <= p_through
$$;

-- Rows of the view `events`, in their order. A deleted key is there with its tombstone.
CREATE OR REPLACE FUNCTION streamld.latest(stream text)
RETURNS TABLE (
    sequence bigint, key text, payload bytea, payload_text text, content_type text, is_snapshot boolean, created_at bigint,
    deleted boolean
)
LANGUAGE sql STABLE SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
SET jit = off
AS $$
    SELECT e.sequence, e.key, e.payload, e.payload_text, e.content_type, e.is_snapshot, e.created_at,
        e.content_type = 'application/vnd.streamld.tombstone+json'
    FROM streamld.stream AS s
    CROSS JOIN streamld.gateway_latest(s.id, s.horizon, s.head) AS l (sequence)
    CROSS JOIN LATERAL (SELECT * FROM streamld.events AS t WHERE t.stream = s.name AND t.sequence = l.sequence LIMIT 1) AS e
    WHERE s.name = latest.stream COLLATE "C"
    ORDER BY e.sequence
$$;

-- A page for each element of the arrays, until the pages have p_bytes_total. A page is its events, and then a row with
-- `scanned`; there the epoch is NULL where the stream does not exist.
CREATE OR REPLACE FUNCTION streamld.gateway_read(
    p_streams text[], p_afters bigint[], p_throughs bigint[], p_keys text[], p_events bigint[], p_bytes bigint[],
    p_bytes_total bigint
)
RETURNS TABLE (
    epoch text, head bigint, horizon bigint, is_closed boolean,
    sequence bigint, created_at bigint, millisecond smallint, is_snapshot boolean, is_checked boolean, content_type text,
    key text, payload bytea,
    scanned bigint
)
LANGUAGE plpgsql STABLE
SET plan_cache_mode = force_generic_plan
SET enable_seqscan = off
SET enable_bitmapscan = off
SET enable_sort = off
SET jit = off
AS $$
DECLARE
    asked record;
    page refcursor;
    reached bigint;
BEGIN
    FOR asked IN
        SELECT u.name, u.after, least(u.through, s.head) AS through, u.key, u.events, u.bytes, s.*
        FROM unnest(p_streams, p_afters, p_throughs, p_keys, p_events, p_bytes) AS u (name, after, through, key, events, bytes)
        LEFT JOIN LATERAL (
            SELECT i.id, i.epoch, h.head, h.horizon, h.is_closed
            FROM streamld.stream_identity AS i
            CROSS JOIN LATERAL (
                SELECT t.head, t.horizon, t.is_closed
                FROM streamld.stream_head AS t
                WHERE t.stream_id = i.id
                ORDER BY t.head DESC
                LIMIT 1
            ) AS h
            WHERE i.name = u.name
            LIMIT 1
        ) AS s ON true
    LOOP
        epoch := NULL;
        scanned := NULL;
        reached := asked.after;
        IF asked.id IS NULL THEN
            asked.head := (SELECT d.head FROM streamld.deleted_stream AS d WHERE d.name = asked.name);
            asked.horizon := asked.head;
        ELSIF asked.events > 0 AND asked.after < asked.through THEN
            IF asked.key = '' THEN
                OPEN page NO SCROLL FOR
                SELECT e.sequence, e.created_at, e.millisecond, e.is_snapshot, e.is_checked, e.content_type, e.key, e.payload
                FROM streamld.event AS e
                WHERE e.stream_id = asked.id
                    AND e.sequence > greatest(asked.after, asked.horizon) AND e.sequence <= asked.through
                ORDER BY e.sequence;
            ELSE
                OPEN page NO SCROLL FOR
                SELECT e.sequence, e.created_at, e.millisecond, e.is_snapshot, e.is_checked, e.content_type, e.key, e.payload
                FROM streamld.event AS e
                WHERE e.stream_id = asked.id AND e.key = asked.key
                    AND e.sequence > greatest(asked.after, asked.horizon) AND e.sequence <= asked.through
                ORDER BY e.sequence;
            END IF;
            LOOP
                FETCH page INTO sequence, created_at, millisecond, is_snapshot, is_checked, content_type, key, payload;
                EXIT WHEN NOT FOUND OR asked.events = 0 OR asked.bytes <= 0;
                RETURN NEXT;
                reached := sequence;
                asked.events := asked.events - 1;
                asked.bytes := asked.bytes - octet_length(payload);
                p_bytes_total := p_bytes_total - octet_length(payload);
            END LOOP;
            IF sequence IS NULL THEN
                reached := asked.through;
            END IF;
            CLOSE page;
        END IF;
        epoch := asked.epoch;
        head := asked.head;
        horizon := asked.horizon;
        is_closed := asked.is_closed;
        payload := NULL;
        scanned := reached;
        RETURN NEXT;
        EXIT WHEN p_bytes_total <= 0;
    END LOOP;
END
$$;
