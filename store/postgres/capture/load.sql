-- Comparing a table with its streams, which blocks no writer. The steps of a load are capture_removed_keys(), then
-- capture_queue_tombstones() and capture_queue_rows() in batches, and capture_finish(). Before them, the queue must have
-- no change from before the triggers were installed.

-- Locks the table's definition. Returns the capture's generation, or NULL if the capture does not fit p_spec any more.
CREATE OR REPLACE FUNCTION streamld.capture_generation(p_table regclass, p_spec streamld.capture_spec)
RETURNS uuid
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET jit = off
AS $$
BEGIN
    EXECUTE format('LOCK TABLE %s IN ACCESS SHARE MODE', p_table);
    RETURN (
        SELECT generation
        FROM streamld.capture_state
        WHERE stream = p_spec.stream AND table_id = p_table AND faults = '{}'
            AND (address_columns, columns, conditions) = (p_spec.key, p_spec.columns, p_spec.conditions));
END
$$;

-- Returns the table for a FROM clause. A capture includes partitions, but not the children of INHERITS.
CREATE OR REPLACE FUNCTION streamld.capture_from_sql(p_table regclass)
RETURNS text
LANGUAGE sql STABLE
AS $$
    SELECT concat((SELECT 'ONLY ' FROM pg_class WHERE oid = p_table AND relkind <> 'p'), p_table)
$$;

-- Runs a query that encodes rows, with the settings of the triggers. It fails if policies would hide rows.
CREATE OR REPLACE FUNCTION streamld.capture_query(p_query text)
RETURNS TABLE (stream text, key text, payload text)
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp SET row_security = off SET jit = off
SET timezone = 'UTC' SET datestyle = 'ISO, MDY' SET intervalstyle = iso_8601 SET bytea_output = hex
SET extra_float_digits = 1
AS $$
BEGIN
    RETURN QUERY EXECUTE p_query;
END
$$;

-- Returns the stream and the key of each row of the table.
CREATE OR REPLACE FUNCTION streamld.capture_addresses(p_table regclass, p_spec streamld.capture_spec)
RETURNS TABLE (stream text, key text)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp
AS $$
    SELECT stream, key
    FROM streamld.capture_query(format('SELECT %s, NULL::text FROM %s AS t',
        streamld.capture_row_address_sql('t', p_spec), streamld.capture_from_sql(p_table)))
$$;

-- Returns the current rows of a capture's streams.
CREATE OR REPLACE FUNCTION streamld.capture_published(p_spec streamld.capture_spec)
RETURNS TABLE (stream text, key text, stream_id bigint, sequence bigint, is_closed boolean)
LANGUAGE sql STABLE
AS $$
    SELECT i.name, n.key, i.id, n.sequence, h.is_closed
    FROM (
        SELECT id, name FROM streamld.stream_identity WHERE NOT p_spec.is_template AND name = p_spec.stream
        UNION ALL
        SELECT id, name FROM streamld.stream_identity WHERE p_spec.is_template AND starts_with(name, split_part(p_spec.stream, '{', 1))
    ) AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head AS t WHERE t.stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    CROSS JOIN streamld.newest_per_key(i.id, h.floor, h.head, h.purged_through, NULL) AS n
    WHERE NOT n.is_tombstone
$$;

-- Returns the newest event of a key. The range and the order make the planner use event_key.
CREATE OR REPLACE FUNCTION streamld.capture_newest(p_stream text, p_key text)
RETURNS TABLE (sequence bigint, payload bytea)
LANGUAGE sql STABLE
AS $$
    SELECT e.sequence, CASE WHEN e.content_type IS NULL THEN e.payload END
    FROM (
        SELECT *
        FROM streamld.event
        WHERE stream_id = (SELECT id FROM streamld.stream_identity WHERE name = p_stream COLLATE "C")
            AND key >= p_key COLLATE "C" AND key <= p_key COLLATE "C"
        ORDER BY key DESC, sequence DESC
        LIMIT 1) AS e
    WHERE e.sequence > (SELECT floor FROM streamld.stream_head WHERE stream_id = e.stream_id ORDER BY generation DESC LIMIT 1)
$$;

-- Returns the keys that the streams have and the table lacks, in JSON arrays of [stream, key, sequence]. It reads the
-- streams first, so that it locks the table only briefly.
CREATE OR REPLACE FUNCTION streamld.capture_removed_keys(p_table regclass, p_spec streamld.capture_spec, p_limit int)
RETURNS TABLE (keys json, count bigint)
LANGUAGE sql STABLE SET jit = off
AS $$
    WITH published AS (SELECT stream, key, sequence FROM streamld.capture_published(p_spec) WHERE NOT is_closed)
    SELECT json_agg(entry), count(*)
    FROM (
        SELECT json_build_array(stream, key, max(sequence)) AS entry, row_number() OVER () AS place
        FROM (
            SELECT stream COLLATE "C", key COLLATE "C", sequence FROM published
            UNION ALL SELECT stream, key, NULL FROM streamld.capture_addresses(p_table, p_spec) WHERE EXISTS (TABLE published)
        ) AS both_sides
        GROUP BY stream, key
        HAVING count(*) = count(sequence)
        LIMIT p_limit
    ) AS removed
    GROUP BY place / 1000
$$;

-- Returns a statement that applies the corrections (place, stream, key, payload) of the query p_corrections. The caller
-- must hold the capture's lock, which keeps all changes in the queue. A key with a queued change needs no correction.
-- Changes that the snapshot does not show are newer than the corrections, which must therefore precede the whole queue.
--
-- The statement appends rows until their payloads exceed p_append_bytes_max. It puts the other corrections at the front
-- of the queue, including tombstones, rows with a problem, and rows whose stream capture_try_append() has skipped.
CREATE OR REPLACE FUNCTION streamld.capture_apply_sql(p_capture text, p_corrections text, p_append_bytes_max int)
RETURNS text
LANGUAGE sql
AS $$
    SELECT streamld.capture_enqueue_sql((streamld.capture_serial() - 1e25)::text, format($query$
        WITH correction AS (
            SELECT *, sum(octet_length(payload)) OVER (ROWS UNBOUNDED PRECEDING) <= %s AND payload IS NOT NULL AND stream IS DISTINCT FROM %L
                AND streamld.capture_is_valid_key(key) AND streamld.capture_payload_problem(payload) IS NULL AS can_append
            FROM (%s) AS c (place, stream, key, payload)
            WHERE stream || chr(1) || key COLLATE "C" NOT IN (SELECT unnest(ARRAY(
                SELECT stream || chr(1) || key FROM streamld.capture_entries(%L, %L) WHERE key <> '')))),
        skipped AS MATERIALIZED (
            SELECT unnest(streamld.capture_try_append(array_agg(stream), array_agg(key), array_agg(payload))) FROM correction WHERE can_append)
        SELECT place, stream, key, payload
        FROM correction
        WHERE can_append IS NOT TRUE OR stream IN (TABLE skipped)
        $query$, p_append_bytes_max, prefix, p_corrections, low, high))
    FROM streamld.capture_scope
    WHERE capture = p_capture
$$;

-- Queues a tombstone for each key from capture_removed_keys(), unless a newer event shows that its row is back. A row
-- that has come back unchanged has no such event, and capture_queue_rows() restores it.
CREATE OR REPLACE FUNCTION streamld.capture_queue_tombstones(p_capture text, p_keys json)
RETURNS void
LANGUAGE plpgsql SET enable_seqscan = off SET enable_sort = off SET jit = off
AS $$
BEGIN
    EXECUTE streamld.capture_apply_sql(p_capture, $query$
        SELECT place, entry ->> 0, entry ->> 1, NULL::text
        FROM json_array_elements($1) WITH ORDINALITY AS k (entry, place)
        WHERE (entry ->> 2)::bigint = (SELECT sequence FROM streamld.capture_newest(entry ->> 0, entry ->> 1))$query$, 0)
    USING p_keys;
END
$$;

-- Returns the query for the $2 rows that follow the primary key $1, an array of texts. It has a branch for each column
-- of the key, because a comparison of whole rows cannot name an operator for each.
CREATE OR REPLACE FUNCTION streamld.capture_page_sql(p_table regclass, p_is_first boolean)
RETURNS text
LANGUAGE sql STABLE
AS $$
    WITH k AS (SELECT * FROM streamld.capture_key_columns(p_table))
    SELECT format('SELECT * FROM (%s) AS t %s',
        string_agg(format('(SELECT * FROM %s AS t WHERE %s %s)', streamld.capture_from_sql(p_table), condition, ordering), ' UNION ALL '),
        ordering)
    FROM (
        SELECT string_agg(format('t.%1$I%2$s OPERATOR(%3$s.%4$s) $1[%5$s]::%6$s%2$s',
            k.name, k.cast_sql, k.operators, CASE k.place WHEN last.place THEN '>' ELSE '=' END, k.place, k.type), ' AND ')
        FROM k AS last
        JOIN k ON k.place <= last.place
        WHERE NOT p_is_first
        GROUP BY last.place
        UNION ALL SELECT 'true' WHERE p_is_first
    ) AS branch (condition),
    (SELECT 'ORDER BY ' || string_agg(format('t.%I', name), ', ' ORDER BY place) || ' LIMIT $2' FROM k) AS o (ordering)
    GROUP BY ordering
$$;

-- Compares the p_limit rows that follow the primary key p_after with the streams, and appends or queues those that
-- differ. Returns the last key and the number of rows. If p_after is NULL, it starts at the first row.
--
-- A script passes no limit. All rows are then queued, because appending would block the table's writers for longer. An
-- earlier script installs a version that always queues, so a caller must not rely on any row being appended.
CREATE OR REPLACE FUNCTION streamld.capture_queue_rows(
    p_table regclass, p_spec streamld.capture_spec, p_after text[], p_limit int, OUT last_key text[], OUT count bigint
)
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET row_security = off SET enable_seqscan = off SET enable_sort = off SET jit = off
SET timezone = 'UTC' SET datestyle = 'ISO, MDY' SET intervalstyle = iso_8601 SET bytea_output = hex
SET extra_float_digits = 1
AS $$
BEGIN
    EXECUTE format('
        WITH page (place, stream, key, payload, primary_key) AS (SELECT row_number() OVER (), %s, %s, ARRAY[%s] FROM (%s) AS t),
        queued AS (%s)
        SELECT primary_key, place FROM page WHERE place = (SELECT max(place) FROM page)',
        streamld.capture_row_address_sql('t', p_spec),
        streamld.capture_row_payload_sql('t', p_spec.columns),
        streamld.capture_list_sql('t.%I::text COLLATE "C"', streamld.capture_primary_key(p_table)),
        streamld.capture_page_sql(p_table, p_after IS NULL),
        streamld.capture_apply_sql(p_spec.stream, format($query$
            SELECT place, stream, key, payload
            FROM page
            WHERE stream IS NOT NULL
                AND convert_to(payload, 'UTF8') IS DISTINCT FROM (SELECT n.payload FROM streamld.capture_newest(%s, page.key) AS n)$query$,
            -- With a constant name, Postgres looks up the stream once instead of once per row.
            CASE WHEN p_spec.is_template THEN 'page.stream' ELSE quote_literal(p_spec.stream) END),
            CASE WHEN p_limit IS NULL OR current_setting('streamld.queue_only', true) = 'on' THEN 0 ELSE 16777216 END))
    INTO last_key, count
    USING p_after, p_limit;
END
$$;

-- Ends the stale state, unless the capture has been installed again since the load began.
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
CREATE OR REPLACE FUNCTION streamld.capture_load(p_table regclass, p_spec streamld.capture_spec)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    generation constant uuid := streamld.capture_generation(p_table, p_spec);
    is_repair constant boolean := EXISTS (SELECT 1 FROM streamld.capture_stale WHERE stream = p_spec.stream AND problem <> 'loading');
BEGIN
    IF generation IS NULL THEN
        RAISE EXCEPTION 'streamld: the stream is closed';
    END IF;
    PERFORM streamld.capture_relay_all(p_spec.stream);
    PERFORM streamld.capture_queue_tombstones(p_spec.stream, json_agg(entry))
    FROM streamld.capture_removed_keys(p_table, p_spec, NULL), json_array_elements(keys) AS entry;
    PERFORM streamld.capture_queue_rows(p_table, p_spec, NULL, NULL);
    PERFORM streamld.capture_finish(p_spec.stream, generation);
    PERFORM streamld.capture_relay_all(p_spec.stream) WHERE is_repair;
END
$$;

-- For a script: deletes the earlier events of a capture's streams, as erase_history() in store/capture/history.cpp does. A
-- gateway removes the events that this hides.
CREATE OR REPLACE FUNCTION streamld.capture_drop_history(p_stream text)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    item record;
BEGIN
    PERFORM streamld.capture_relay_all(p_stream);
    FOR item IN
        SELECT id, name FROM streamld.capture_scope JOIN streamld.stream_identity ON name >= low AND name < high WHERE capture = p_stream ORDER BY name
    LOOP
        PERFORM streamld.trim_stream(item.name, 9007199254740991, false, false, NULL, true, 0);
        DELETE FROM streamld.key_checkpoint WHERE stream_id = item.id AND true = ANY (tombstones);
    END LOOP;
END
$$;
