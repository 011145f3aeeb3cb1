-- Appending to a capture's streams, for both the relay and the load.

CREATE OR REPLACE FUNCTION streamld.capture_is_valid_key(p_key text)
RETURNS boolean
LANGUAGE sql IMMUTABLE
AS $$
    SELECT octet_length(p_key) BETWEEN 1 AND 512 AND p_key !~ E'[\\u0001-\\u001f\\u007f-\\u009f]'
$$;

-- Appends events, and creates their streams if necessary. The arrays have one element per event, and a NULL payload is a
-- tombstone. The caller must hold the capture's lock.
--
-- The function never waits. It skips a stream that is closed, that another transaction has locked, or whose head
-- differs from the one in capture_head. It returns the names of the skipped streams, or NULL if there are none.
CREATE OR REPLACE FUNCTION streamld.capture_try_append(p_streams text[], p_keys text[], p_payloads text[])
RETURNS text[]
LANGUAGE plpgsql STRICT
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off SET enable_bitmapscan = off
SET enable_hashjoin = off SET enable_mergejoin = off SET jit = off
AS $$
DECLARE
    batch record;
    appended record;
    saved record;
BEGIN
    SELECT
        -- One element per stream.
        array_agg(stream) FILTER (WHERE is_last) AS streams,
        array_agg(stream_index) FILTER (WHERE is_last) AS indexes,
        array_agg(ordinal) FILTER (WHERE is_last) AS counts,
        array_agg(coalesce((
            SELECT head FROM streamld.stream_identity, streamld.capture_saved_head(id) WHERE name = stream
        ), 0)) FILTER (WHERE is_last) AS saved_heads,
        -- One element per event.
        array_agg(stream_index) AS stream_indexes, array_agg(ordinal) AS ordinals, array_agg(key) AS keys,
        array_agg(CASE WHEN payload IS NULL THEN 'application/vnd.streamld.tombstone+json' END) AS types,
        array_agg(convert_to(coalesce(payload, 'null'), 'UTF8')) AS payloads,
        array_agg(octet_length(payload) - octet_length(replace(replace(payload, '[', ''), '{', '')) > 64) AS may_be_deep
    INTO batch
    FROM (
        SELECT *, dense_rank() OVER (ORDER BY stream)::int AS stream_index, row_number() OVER in_stream::int AS ordinal,
            lead(place) OVER in_stream IS NULL AS is_last
        FROM (
            SELECT unnest(p_streams) COLLATE "C", unnest(p_keys), unnest(p_payloads), generate_subscripts(p_keys, 1)
        ) AS u (stream, key, payload, place)
        WINDOW in_stream AS (PARTITION BY stream ORDER BY place)
    ) AS numbered;

    SELECT array_agg(first) AS firsts, array_agg(last) AS heads, array_agg(name) FILTER (WHERE status <> 0) AS skipped,
        -- A notification has room for 14 names of any length.
        CASE WHEN count(last) <= 14 THEN string_agg(last || ' ' || name, E'\n') ELSE '*' END AS hint
    INTO appended
    FROM ROWS FROM (
        unnest(batch.streams),
        streamld.append_events(
            batch.streams, batch.indexes, batch.counts, batch.saved_heads, '{}', '{}', '{}', batch.stream_indexes, batch.ordinals,
            batch.keys, array_fill(false, ARRAY[cardinality(p_keys)]), batch.types, batch.payloads, '{}', '{}', 0)
    ) AS a (name);

    -- ON CONFLICT would read every retained version of the row.
    FOR saved IN
        SELECT i.id, u.head, (SELECT head_row FROM streamld.capture_saved_head(i.id))
        FROM unnest(batch.streams, appended.heads) AS u (stream, head)
        CROSS JOIN LATERAL (SELECT id FROM streamld.stream_identity WHERE name = stream LIMIT 1) AS i
        WHERE u.head IS NOT NULL
    LOOP
        UPDATE streamld.capture_head SET head = saved.head WHERE ctid = saved.head_row;
        IF NOT FOUND THEN
            INSERT INTO streamld.capture_head (stream_id, head) VALUES (saved.id, saved.head);
        END IF;
    END LOOP;

    -- A JSON column can exceed the limit of 64 levels, so gateways must check a payload with more brackets than that.
    IF true = ANY (batch.may_be_deep) THEN
        UPDATE streamld.event
        SET is_validated = false
        FROM unnest(batch.stream_indexes, batch.ordinals, batch.may_be_deep) AS u (stream, ordinal, may_be_deep)
        WHERE u.may_be_deep AND ctid = (
            SELECT ctid
            FROM streamld.event
            WHERE stream_id = (SELECT id FROM streamld.stream_identity WHERE name = batch.streams[u.stream])
                AND sequence = appended.firsts[u.stream] + u.ordinal - 1);
    END IF;

    PERFORM streamld.notify_gateways(appended.hint) WHERE appended.hint IS NOT NULL;
    RETURN appended.skipped;
END
$$;
