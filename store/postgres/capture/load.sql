-- Comparing a table with its stream. The comparison blocks no writer of the table.

-- Returns the table's rows as events, or a random sample of p_limit rows.
CREATE OR REPLACE FUNCTION streamld.capture_rows(
    p_table regclass, p_stream text, p_is_template boolean, p_key text[], p_columns text[], p_limit int DEFAULT NULL
)
RETURNS TABLE (stream text, key text, payload text)
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp SET row_security = off SET jit = off
SET timezone = 'UTC' SET datestyle = 'ISO, MDY' SET intervalstyle = iso_8601 SET bytea_output = hex
SET extra_float_digits = 1
AS $$
BEGIN
    RETURN QUERY EXECUTE format('SELECT %s, %s FROM (SELECT * FROM %s %s %s) AS t',
        streamld.capture_row_address_sql('t', p_stream, p_is_template, p_key),
        streamld.capture_row_payload_sql('t', p_columns),
        (SELECT 'ONLY' FROM pg_class WHERE oid = p_table AND relkind <> 'p'), p_table, 'ORDER BY random() LIMIT ' || p_limit);
END
$$;

-- Queues the differences between table and stream, and returns the capture's generation. The queue must have no change
-- from before the triggers were installed. Deleted streams get their rows back only with p_restores_deleted.
--
-- The capture's lock keeps all changes in the queue meanwhile. A key with a queued change needs no correction. Changes
-- that the snapshot does not show are newer than the corrections, which therefore go to the front of the queue.
CREATE OR REPLACE FUNCTION streamld.capture_compare(p_stream text, p_restores_deleted boolean)
RETURNS uuid
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET jit = off
AS $$
DECLARE
    state record;
BEGIN
    EXECUTE coalesce((SELECT 'LOCK TABLE ' || table_id::regclass || ' IN ACCESS SHARE MODE' FROM streamld.capture_state WHERE stream = p_stream), '');
    PERFORM streamld.capture_lock(p_stream), streamld.lock_stream(p_stream);
    SELECT * INTO state FROM streamld.capture_state JOIN streamld.capture_scope ON capture = stream WHERE stream = p_stream AND faults = '{}';
    IF NOT FOUND THEN
        RAISE EXCEPTION 'streamld: the stream is closed, or the table or the capture changed during the load';
    END IF;

    EXECUTE streamld.capture_enqueue_sql('$9', $changes$
        SELECT coalesce(5000000000 + t.ordinality, s.place), stream, key, t.payload
        FROM streamld.capture_rows($1, $2, $3, $4, $5) WITH ORDINALITY AS t
        FULL JOIN (
            SELECT row_number() OVER () AS place, name AS stream, key, payload
            FROM streamld.stream_identity, streamld.latest(name)
            WHERE name >= $6 AND name < $7 AND NOT deleted
        ) AS s USING (stream, key)
        WHERE convert_to(t.payload, 'UTF8') IS DISTINCT FROM s.payload
            AND stream || chr(1) || key NOT IN (SELECT unnest(ARRAY(
                SELECT DISTINCT stream || chr(1) || key FROM streamld.capture_queue WHERE stream >= $6 AND stream < $7 AND key <> '')))
            AND ($8 OR NOT EXISTS (SELECT 1 FROM streamld.deleted_stream WHERE name = stream)
                OR EXISTS (SELECT 1 FROM streamld.stream_identity WHERE name = stream))
        $changes$)
    USING state.table_id, p_stream, state.prefix IS NOT NULL, state.key_columns, state.columns, state.low, state.high,
        p_restores_deleted, streamld.capture_serial() - 1e25;
    RETURN state.generation;
END
$$;

-- Ends the stale state, unless the capture has been installed again since capture_compare().
CREATE OR REPLACE FUNCTION streamld.capture_finish(p_stream text, p_generation uuid)
RETURNS void
LANGUAGE plpgsql
AS $$
BEGIN
    PERFORM FROM streamld.capture_record WHERE stream = p_stream AND generation = p_generation FOR UPDATE;
    DELETE FROM streamld.capture_stale WHERE stream = p_stream AND is_repairing AND FOUND;
END
$$;

-- Performs the whole load in the transaction that has installed the triggers. It leaves the rows of a first load to
-- the gateways. A repair publishes its rows itself, because subscribers must have them when the stale state ends.
CREATE OR REPLACE FUNCTION streamld.capture_load(p_stream text)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    is_repair constant boolean := EXISTS (SELECT 1 FROM streamld.capture_stale WHERE stream = p_stream AND problem <> 'loading');
BEGIN
    PERFORM streamld.capture_publish_all(p_stream);
    PERFORM streamld.capture_finish(p_stream, streamld.capture_compare(p_stream, true));
    PERFORM streamld.capture_publish_all(p_stream) WHERE is_repair;
END
$$;
