-- Comparing a table with its stream. The comparison blocks no writer of the table.

-- Returns the table's rows as events, or a random sample of p_limit rows.
CREATE OR REPLACE FUNCTION streamld.capture_rows(p_table regclass, p_columns text[], p_limit int DEFAULT NULL)
RETURNS TABLE (key text, payload text)
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp SET row_security = off SET jit = off
SET timezone = 'UTC' SET datestyle = 'ISO, MDY' SET intervalstyle = iso_8601 SET bytea_output = hex
SET extra_float_digits = 1
AS $$
BEGIN
    RETURN QUERY EXECUTE format('SELECT %s, %s FROM (SELECT * FROM %s %s %s) AS t',
        streamld.capture_row_key_sql('t', streamld.capture_primary_key(p_table)),
        streamld.capture_row_payload_sql('t', p_columns),
        (SELECT 'ONLY' FROM pg_class WHERE oid = p_table AND relkind <> 'p'), p_table, 'ORDER BY random() LIMIT ' || p_limit);
END
$$;

-- Queues the differences between table and stream, and returns the capture's generation. The queue must have no change
-- from before the triggers were installed.
--
-- The stream's lock keeps all changes in the queue meanwhile. A key with a queued change needs no correction. Changes
-- that the snapshot does not show are newer than the corrections, which therefore go to the front of the queue.
CREATE OR REPLACE FUNCTION streamld.capture_compare(p_stream text)
RETURNS uuid
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET jit = off
AS $$
DECLARE
    state record;
BEGIN
    EXECUTE coalesce((SELECT 'LOCK TABLE ' || table_id::regclass || ' IN ACCESS SHARE MODE' FROM streamld.capture_state WHERE stream = p_stream), '');
    PERFORM streamld.lock_stream(p_stream);
    SELECT * INTO state FROM streamld.capture_state WHERE stream = p_stream AND is_active AND faults = '{}';
    IF NOT FOUND THEN
        RAISE EXCEPTION 'streamld: the stream is closed, or the table or the capture changed during the load';
    END IF;

    EXECUTE streamld.capture_enqueue_sql(p_stream, '$4', $changes$
        SELECT coalesce(5000000000 + t.ordinality, s.ordinality), key, t.payload
        FROM streamld.capture_rows($2, $3) WITH ORDINALITY AS t
        FULL JOIN (SELECT * FROM streamld.latest($1) WITH ORDINALITY WHERE NOT deleted) AS s USING (key)
        WHERE convert_to(t.payload, 'UTF8') IS DISTINCT FROM s.payload
            AND key NOT IN (SELECT unnest(ARRAY(SELECT DISTINCT key FROM streamld.capture_queue WHERE stream = $1 AND key <> '')))
        $changes$)
    USING p_stream, state.table_id, state.columns, streamld.capture_serial() - 1e25;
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
    WHILE streamld.capture_drain(p_stream, true) LOOP
    END LOOP;
    PERFORM streamld.capture_finish(p_stream, streamld.capture_compare(p_stream));
    WHILE is_repair AND streamld.capture_drain(p_stream, true) LOOP
    END LOOP;
END
$$;
