-- Reading events.

-- Returns NULL if the payload is not UTF-8 or contains a NUL byte.
CREATE OR REPLACE FUNCTION streamld.text_of(payload bytea)
RETURNS text
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    RETURN convert_from(payload, 'UTF8');
EXCEPTION
    WHEN character_not_in_repertoire OR untranslatable_character THEN
        RETURN NULL;
END
$$;

-- Is there a newer event with this key, up to p_through? Here and below, the row comparison and the order leave the
-- planner no choice but event_key, whatever the statistics say.
CREATE OR REPLACE FUNCTION streamld.is_superseded(p_id bigint, p_key text, p_sequence bigint, p_through bigint)
RETURNS boolean
LANGUAGE plpgsql STABLE
SET plan_cache_mode = force_generic_plan SET enable_sort = off
AS $$
BEGIN
    RETURN (
        SELECT sequence <= p_through
        FROM streamld.event
        WHERE stream_id = p_id AND (key, sequence) > (p_key, p_sequence) AND key <= p_key
        ORDER BY key, sequence
        LIMIT 1) IS TRUE;
END
$$;

-- Returns the newest event of each key up to p_through, if it follows p_after and is not a purged tombstone. The order is
-- undefined. p_limit can be NULL.
CREATE OR REPLACE FUNCTION streamld.newest_per_key(p_id bigint, p_after bigint, p_through bigint, p_purged bigint, p_limit bigint)
RETURNS TABLE (key text, sequence bigint, is_tombstone boolean)
LANGUAGE plpgsql STABLE
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET jit = off
AS $$
#variable_conflict use_column
DECLARE
    -- Scanning an event costs about a tenth of looking up a key. A checkpoint is useless once a later tombstone is purged.
    checkpoint bigint := (
        SELECT through
        FROM streamld.key_checkpoint
        WHERE stream_id = p_id AND keys IS NOT NULL
            AND through BETWEEN greatest(p_purged, p_through - 10 * key_count) AND p_through);
BEGIN
    IF checkpoint IS NOT NULL THEN
        RETURN QUERY
        SELECT key, max(sequence), (max(sequence) = max(sequence) FILTER (WHERE is_tombstone)) IS TRUE
        FROM (
            SELECT unnest(keys), unnest(sequences), unnest(tombstones)
            FROM streamld.key_checkpoint
            WHERE stream_id = p_id
            UNION ALL (
                SELECT key, sequence, content_type = 'application/vnd.streamld.tombstone+json'
                FROM streamld.event
                WHERE stream_id = p_id AND sequence > checkpoint AND sequence <= p_through
                ORDER BY sequence
                OFFSET 0)
        ) AS e (key, sequence, is_tombstone)
        WHERE key IS NOT NULL AND sequence > p_after AND (sequence > p_purged OR NOT is_tombstone)
        GROUP BY key
        LIMIT p_limit;
    ELSIF p_after < p_through THEN
        -- Walks event_key backward, so that one lookup finds both the next key and its newest event.
        RETURN QUERY
        WITH RECURSIVE newest (key, sequence, is_tombstone) AS (
            (
                SELECT key, sequence, content_type = 'application/vnd.streamld.tombstone+json'
                FROM streamld.event
                WHERE stream_id = p_id AND key IS NOT NULL
                ORDER BY key DESC, sequence DESC
                LIMIT 1
            )
            UNION ALL
            SELECT e.*
            FROM newest AS n
            CROSS JOIN LATERAL (
                -- An event that is too new leads to an older one with the same key, if there is one.
                SELECT key, sequence, content_type = 'application/vnd.streamld.tombstone+json'
                FROM streamld.event
                WHERE stream_id = p_id AND key IS NOT NULL
                    AND (key, sequence) <= (n.key, CASE WHEN n.sequence > p_through THEN p_through ELSE 0 END)
                ORDER BY key DESC, sequence DESC
                LIMIT 1
            ) AS e
        )
        SELECT key, sequence, is_tombstone IS TRUE
        FROM newest
        WHERE sequence > p_after AND sequence <= p_through AND (sequence > p_purged OR is_tombstone IS NOT TRUE)
        LIMIT p_limit;
    END IF;
END
$$;

CREATE OR REPLACE FUNCTION streamld.latest(stream text)
RETURNS TABLE (
    sequence bigint, key text, payload bytea, payload_text text, content_type text, is_snapshot boolean, created_at bigint,
    deleted boolean
)
LANGUAGE sql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET jit = off
AS $$
    SELECT e.sequence, e.key, e.payload,
        CASE
            WHEN e.content_type IS NULL OR e.content_type LIKE ANY (ARRAY['text/%', '%+json'])
                THEN streamld.text_of(e.payload)
        END,
        coalesce(e.content_type, 'application/json'), e.is_snapshot, e.created_at, n.is_tombstone
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    CROSS JOIN streamld.newest_per_key(i.id, h.floor, h.head, h.purged_through, NULL) AS n
    CROSS JOIN LATERAL (SELECT * FROM streamld.event AS t WHERE t.stream_id = i.id AND t.sequence = n.sequence LIMIT 1) AS e
    WHERE i.name = latest.stream COLLATE "C"
    ORDER BY e.sequence
$$;

-- Returns a page for each element of the arrays, until the pages have p_bytes_total bytes. A page consists of its events
-- and a final row with `scanned` and the bounds. The epoch is NULL if the stream does not exist.
CREATE OR REPLACE FUNCTION streamld.read_pages(
    p_streams text[], p_afters bigint[], p_throughs bigint[], p_keys text[], p_events bigint[], p_bytes bigint[],
    p_bytes_total bigint
)
RETURNS TABLE (
    epoch text, head bigint, horizon bigint, is_closed boolean, floor bigint, purged_through bigint,
    has_trimmed_snapshot boolean,
    sequence bigint, created_at bigint, millisecond smallint, is_snapshot boolean, is_validated boolean, content_type text,
    key text, payload bytea, attributes text, has_json_wrapper boolean,
    scanned bigint
)
LANGUAGE plpgsql STABLE
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_sort = off SET jit = off
AS $$
#variable_conflict use_column
DECLARE
    request record;
    -- One element per event. One event more than requested distinguishes a full page from a complete one.
    sequences bigint[];
    sizes int[];
    page_events int;
    page_bytes bigint;
BEGIN
    FOR request IN
        SELECT u.name, u.after, least(u.through, s.head) AS through, u.key, u.events, u.bytes, s.*
        FROM unnest(p_streams, p_afters, p_throughs, p_keys, p_events, p_bytes) AS u (name, after, through, key, events, bytes)
        LEFT JOIN LATERAL (
            SELECT i.epoch, h.*
            FROM streamld.stream_identity AS i
            CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
            WHERE i.name = u.name
            LIMIT 1
        ) AS s ON true
    LOOP
        scanned := request.after;
        IF request.stream_id IS NULL THEN
            SELECT head, head, head
            INTO request.head, request.horizon, request.floor
            FROM streamld.deleted_stream
            WHERE name = request.name;
        ELSIF request.events > 0 AND request.after < request.through THEN
            -- octet_length() neither fetches nor decompresses a payload.
            IF request.key = '' THEN
                SELECT array_agg(sequence), array_agg(size), sum(size)
                INTO sequences, sizes, page_bytes
                FROM (
                    SELECT sequence, octet_length(payload) + coalesce(octet_length(attributes), 0) AS size
                    FROM streamld.event
                    WHERE stream_id = request.stream_id
                        AND sequence > greatest(request.after, request.horizon) AND sequence <= request.through
                    ORDER BY sequence
                    LIMIT request.events + 1
                ) AS e;
            ELSE
                SELECT array_agg(sequence), array_agg(size), sum(size)
                INTO sequences, sizes, page_bytes
                FROM (
                    SELECT sequence, octet_length(payload) + coalesce(octet_length(attributes), 0) AS size
                    FROM streamld.event
                    WHERE stream_id = request.stream_id
                        AND (key, sequence) > (request.key, greatest(request.after, request.horizon)) AND key <= request.key
                    ORDER BY key, sequence
                    LIMIT least(request.events + 1, request.through - request.after)
                ) AS e
                WHERE sequence <= request.through;
            END IF;

            -- The event that reaches the byte limit is the last one.
            page_events := coalesce(cardinality(sequences), 0);
            scanned := request.through;
            WHILE page_events > request.events OR page_bytes - sizes[page_events] >= request.bytes LOOP
                page_bytes := page_bytes - sizes[page_events];
                page_events := page_events - 1;
                scanned := sequences[page_events];
            END LOOP;
            p_bytes_total := p_bytes_total - coalesce(page_bytes, 0);

            IF request.key = '' THEN
                RETURN QUERY
                SELECT NULL, NULL::bigint, NULL::bigint, NULL::boolean, NULL::bigint, NULL::bigint, NULL::boolean,
                    sequence, created_at, millisecond, is_snapshot, is_validated, content_type, key, payload, attributes,
                    has_json_wrapper, NULL::bigint
                FROM streamld.event
                WHERE stream_id = request.stream_id AND sequence BETWEEN sequences[1] AND scanned
                ORDER BY sequence;
            ELSE
                RETURN QUERY
                SELECT NULL, NULL::bigint, NULL::bigint, NULL::boolean, NULL::bigint, NULL::bigint, NULL::boolean,
                    sequence, created_at, millisecond, is_snapshot, is_validated, content_type, key, payload, attributes,
                    has_json_wrapper, NULL::bigint
                FROM streamld.event
                WHERE stream_id = request.stream_id
                    AND (key, sequence) > (request.key, greatest(request.after, request.horizon)) AND key <= request.key
                ORDER BY key, sequence
                LIMIT page_events;
            END IF;
        END IF;

        epoch := request.epoch;
        head := request.head;
        horizon := request.horizon;
        is_closed := request.is_closed;
        floor := request.floor;
        purged_through := request.purged_through;
        has_trimmed_snapshot := request.has_trimmed_snapshot;
        RETURN NEXT;
        EXIT WHEN p_bytes_total <= 0;
    END LOOP;
END
$$;
