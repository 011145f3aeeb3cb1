-- What the store remembers of each capture, and how it detects that a stream may differ from its table.

CREATE OR REPLACE FUNCTION streamld.capture_base_type(p_type oid)
RETURNS oid
LANGUAGE plpgsql STABLE STRICT
AS $$
BEGIN
    RETURN coalesce(streamld.capture_base_type((SELECT nullif(typbasetype, 0) FROM pg_type WHERE oid = p_type)), p_type);
END
$$;

CREATE OR REPLACE FUNCTION streamld.capture_primary_key(p_table oid)
RETURNS text[]
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    RETURN ARRAY(
        SELECT a.attname
        FROM pg_constraint AS c
        JOIN pg_attribute AS a ON a.attrelid = p_table AND a.attnum = ANY (c.conkey)
        WHERE c.conrelid = p_table AND c.contype = 'p'
        ORDER BY array_position(c.conkey, a.attnum));
END
$$;

-- Unlike to_regclass(), this needs no privilege on the table's schema.
CREATE OR REPLACE FUNCTION streamld.capture_named_table(p_name text)
RETURNS oid
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    RETURN (
        SELECT c.oid
        FROM pg_class AS c
        JOIN pg_namespace AS n ON n.oid = c.relnamespace
        WHERE n.nspname = (parse_ident(p_name))[1]::name AND c.relname = (parse_ident(p_name))[2]::name);
END
$$;

-- Describes a table and its triggers p_name. p_columns has the key and the published columns. The members are:
--   definition   what the triggers were generated from
--   names        all columns in order, which identify the columns after a restore
--   facts        statements that must stay true; otherwise, values or rows have changed without a trigger
--   enabled      the number of the table's triggers, or -1 if one is disabled, also in a partition
-- The following members are valid only while `origin` stays the same, because restoring a dump changes them:
--   table, numbers      identify the table and its columns
--   triggers            changes if a trigger is disabled and enabled again, or the primary key is replaced
--   columns, files      both change if ALTER TABLE converts a column's values
--   crash               changes if crash recovery has emptied an unlogged table, because it also resets the statistics
CREATE OR REPLACE FUNCTION streamld.capture_fingerprint(p_table oid, p_name text, p_columns text[])
RETURNS jsonb
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp SET jit = off
AS $$
DECLARE
    -- pg_partition_tree() would wait for a lock on the table.
    tree constant oid[] := ARRAY(
        WITH RECURSIVE tree (id) AS (SELECT p_table UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = id)
        SELECT id FROM tree);
BEGIN
    RETURN (
        WITH attribute AS (SELECT xmin, * FROM pg_attribute WHERE attrelid = p_table AND attnum > 0 AND NOT attisdropped),
        used AS (SELECT *, streamld.capture_base_type(atttypid) AS type FROM attribute WHERE attname = ANY (p_columns))
        SELECT jsonb_build_object(
            'definition', concat_ws('; ', c.oid::regclass, c.relowner::regrole, c.relforcerowsecurity, cardinality(tree),
                (SELECT string_agg(attname, ', ' ORDER BY attnum) FROM attribute)),
            'names', (SELECT string_agg(format('%I,', attname), '' ORDER BY attnum) FROM attribute),
            'facts', ARRAY(
                SELECT format('key %s, %s tables, %s parents', streamld.capture_primary_key(p_table), cardinality(tree), count(*))
                FROM pg_inherits
                WHERE inhrelid = p_table
                UNION ALL
                SELECT concat_ws(' ', attname, y.typname, e.enumlabel)
                FROM used
                JOIN pg_type AS y ON y.oid = used.type
                LEFT JOIN pg_enum AS e ON e.enumtypid IN (y.oid, y.typelem)
                ORDER BY 1),
            'enabled', t.enabled,
            'origin', 'streamld.capture_serial'::regproc::oid,
            'table', p_table,
            'numbers', (SELECT jsonb_object_agg(attname, attnum) FROM used),
            'triggers', concat_ws(' ', t.versions, (SELECT oid FROM pg_constraint WHERE conrelid = p_table AND contype = 'p')),
            'columns', (SELECT string_agg(xmin::text, ' ' ORDER BY attnum) FROM used),
            'files', f.files,
            'crash', CASE WHEN f.is_unlogged THEN (1000 * date_part('epoch', (pg_stat_get_archiver()).stats_reset))::bigint END)
        FROM pg_class AS c,
            (SELECT sum(relfilenode::bigint), bool_or(relpersistence = 'u') FROM pg_class WHERE oid = ANY (tree)) AS f (files, is_unlogged),
            (SELECT CASE WHEN bool_or(tgenabled IN ('D', 'R')) THEN -1 ELSE count(*) FILTER (WHERE tgrelid = p_table) END,
                 sum(oid::bigint + xmin::text::bigint)
             FROM pg_trigger
             WHERE tgrelid = ANY (tree) AND starts_with(tgname, p_name)) AS t (enabled, versions)
        WHERE c.oid = p_table);
END
$$;

-- Returns the table that a fingerprint identifies, or NULL if the database has been restored since.
CREATE OR REPLACE FUNCTION streamld.capture_known_table(p_fingerprint jsonb)
RETURNS oid
LANGUAGE sql STABLE
AS $$
    SELECT CASE (p_fingerprint ->> 'origin')::oid WHEN 'streamld.capture_serial'::regproc THEN (p_fingerprint ->> 'table')::oid END
$$;

-- Returns the captured table, or NULL if its triggers are gone. A copy of the table can have the same triggers.
CREATE OR REPLACE FUNCTION streamld.capture_table(p_name text, p_table_name text, p_known oid)
RETURNS oid
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    IF p_known IS NOT NULL THEN
        RETURN (SELECT tgrelid FROM pg_trigger WHERE tgrelid = p_known AND starts_with(tgname, p_name) LIMIT 1);
    END IF;
    RETURN (
        SELECT tgrelid
        FROM pg_trigger
        WHERE tgname IN (p_name::name, (p_name || '_insert')::name) AND tgparentid = 0
        ORDER BY tgrelid = streamld.capture_named_table(p_table_name) DESC, tgrelid
        LIMIT 1);
END
$$;

-- Compares two fingerprints, and returns the reason why the capture is stale, or NULL.
CREATE OR REPLACE FUNCTION streamld.capture_difference(p_old jsonb, p_new jsonb)
RETURNS text
LANGUAGE plpgsql STABLE
AS $$
DECLARE
    changed constant text[] := ARRAY(SELECT key FROM jsonb_each(p_old) WHERE value <> p_new -> key);
BEGIN
    RETURN CASE
        WHEN NOT p_new -> 'numbers' ?& ARRAY(SELECT jsonb_object_keys(p_old -> 'numbers')) THEN 'columns-changed'
        WHEN changed @> '{numbers}' AND NOT changed @> '{origin}' THEN 'columns-changed'
        WHEN changed @> '{origin}' AND NOT starts_with(p_new ->> 'names', p_old ->> 'names') THEN 'columns-changed'
        WHEN NOT p_new -> 'facts' @> (p_old -> 'facts') THEN 'changes-missed'
        WHEN changed @> '{origin}' OR changed @> '{enabled}' THEN NULL
        WHEN changed @> '{triggers}' OR changed @> '{columns,files}' THEN 'changes-missed'
        WHEN changed @> '{crash}' AND NOT pg_is_in_recovery() THEN 'changes-missed'
    END;
END
$$;

-- Has the table of a legacy capture changed? The script of that capture has created capture_definition().
CREATE OR REPLACE FUNCTION streamld.capture_is_legacy_altered(p_table oid, p_definition text)
RETURNS boolean
LANGUAGE plpgsql STABLE STRICT
AS $$
BEGIN
    RETURN streamld.capture_definition(p_table) <> p_definition;
END
$$;

DO $$
BEGIN
    IF EXISTS (SELECT 1 FROM pg_class WHERE relnamespace = 'streamld'::regnamespace AND relname = 'capture_record') THEN
        RETURN;
    END IF;

    -- A row outlives its capture. A legacy capture has only the first three columns.
    CREATE TABLE streamld.capture_record (
        stream text COLLATE "C" PRIMARY KEY,
        table_name text NOT NULL,
        selection text NOT NULL,
        key_columns text[],
        columns text[],
        hidden_columns text[],
        fingerprint jsonb,
        floor bigint,
        generation uuid NOT NULL DEFAULT gen_random_uuid() -- Changes with each installation.
    );

    -- The reasons why a capture is stale, until its repair ends. Triggers insert rows, so no key may make them wait.
    CREATE TABLE streamld.capture_stale (
        id uuid PRIMARY KEY DEFAULT gen_random_uuid(),
        stream text COLLATE "C" NOT NULL,
        problem text NOT NULL,
        is_repairing boolean NOT NULL DEFAULT false -- The triggers work again, but the stream is not complete yet.
    );
END
$$;

DO $$
BEGIN
    IF EXISTS (SELECT 1 FROM pg_class WHERE relnamespace = 'streamld'::regnamespace AND relname = 'capture_scope') THEN
        RETURN;
    END IF;

    -- A capture owns the streams from `low` up to, but not including, `high`. Only a template has a prefix.
    CREATE VIEW streamld.capture_scope (capture, prefix, low, high) AS
    SELECT stream, prefix, coalesce(prefix, stream), coalesce(left(prefix, -1) || chr(ascii(right(prefix, 1)) + 1), stream || chr(1))
    FROM (SELECT stream, CASE stream_id WHEN 0 THEN split_part(stream, '{', 1) END AS prefix FROM streamld.capture) AS c;

    -- All captures, including removed ones. `faults` lists the present reasons why a capture is stale. The scripts of
    -- legacy captures use the first six columns.
    CREATE OR REPLACE VIEW streamld.capture_state AS
    SELECT a.stream, a.selection, triggered AS table_id,
        coalesce((pg_identify_object('pg_class'::regclass, (present ->> 'table')::oid, 0)).identity, a.table_name) AS table_name,
        t.has_triggers, q.can_queue, a.name IS NOT NULL AS is_active, a.table_name AS remembered_name, a.generation,
        r.key_columns, r.columns, r.hidden_columns, r.fingerprint, present, t.is_altered,
        CASE
            WHEN known = (present ->> 'table')::oid THEN present -> 'numbers' = r.fingerprint -> 'numbers'
            WHEN r.stream IS NOT NULL AND triggered IS NOT NULL THEN starts_with(present ->> 'names', r.fingerprint ->> 'names')
            WHEN NOT t.is_altered THEN true
        END AS has_same_columns,
        array_remove(ARRAY[
            CASE WHEN NOT t.has_triggers THEN 'triggers-missing' END,
            CASE WHEN NOT q.can_queue THEN 'queue-inaccessible' END,
            CASE
                WHEN r.stream IS NULL AND t.is_altered THEN 'changes-missed'
                WHEN r.stream IS NOT NULL AND triggered IS NOT NULL THEN streamld.capture_difference(r.fingerprint, present)
            END,
            CASE
                WHEN a.stream_id = 0 THEN NULL
                WHEN (SELECT id FROM streamld.stream_identity WHERE id = a.stream_id) IS NULL THEN 'stream-deleted'
                WHEN h.is_closed THEN 'stream-closed'
                WHEN h.floor > r.floor THEN 'rows-trimmed'
            END], NULL) AS faults
    FROM (
        SELECT stream, c.name, c.stream_id, r.generation, nullif(c.definition, '') AS legacy_definition,
            coalesce(c.selection, r.selection) AS selection, coalesce(c.table_name, r.table_name) AS table_name
        FROM streamld.capture AS c
        FULL JOIN streamld.capture_record AS r USING (stream)
    ) AS a
    LEFT JOIN streamld.capture_record AS r ON r.stream = a.stream AND a.legacy_definition IS NULL
    CROSS JOIN streamld.capture_known_table(r.fingerprint) AS known
    CROSS JOIN streamld.capture_table(a.name, a.table_name, known) AS triggered
    CROSS JOIN streamld.capture_fingerprint(
        coalesce(triggered, streamld.capture_named_table(a.table_name), known), a.name, r.key_columns || r.columns) AS present
    CROSS JOIN LATERAL (
        SELECT triggered IS NOT NULL AND (present -> 'enabled')::int >= coalesce((r.fingerprint -> 'enabled')::int, 2),
            CASE WHEN triggered IS NOT NULL THEN coalesce(
                present -> 'definition' <> r.fingerprint -> 'definition',
                streamld.capture_is_legacy_altered(triggered, a.legacy_definition))
            END
    ) AS t (has_triggers, is_altered)
    LEFT JOIN LATERAL (
        SELECT o.relispopulated
            AND has_schema_privilege(f.proowner, o.relnamespace, 'USAGE')
            AND has_table_privilege(f.proowner, o.oid, 'SELECT')
            AND has_table_privilege(f.proowner, 'streamld.capture_queue'::regclass, 'INSERT')
            AND has_function_privilege(f.proowner, 'streamld.capture_serial()', 'EXECUTE')
            AND (r.stream IS NULL OR has_table_privilege(f.proowner, 'streamld.capture_record'::regclass, 'SELECT'))
        FROM pg_proc AS f, pg_class AS o
        WHERE f.proname = a.name::name AND f.pronamespace = o.relnamespace AND o.oid = to_regclass('streamld.capture_origin')
        LIMIT 1
    ) AS q (can_queue) ON true
    LEFT JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = a.stream_id ORDER BY generation DESC LIMIT 1) AS h ON true;

    IF EXISTS (SELECT 1 FROM pg_class WHERE relnamespace = 'streamld'::regnamespace AND relname = 'capture_status') THEN
        RETURN;
    END IF;

    -- One row for each problem, and for each capture without one; see store/capture/status.hpp.
    CREATE VIEW streamld.capture_status AS
    SELECT s.stream, s.table_name, to_json(s.columns) AS columns,
        (s.fingerprint IS NULL OR s.is_altered OR s.faults || waiting <> '{}')::int AS is_outdated,
        concat(s.generation, s.faults, s.present - 'files') AS version,
        p.problem, p.changes, p.last_key,
        NOT s.faults <@ waiting OR s.faults = '{}' AND s.present - 'definition' <> s.fingerprint - 'definition' AS needs_inspection
    FROM (
        SELECT *, ARRAY(SELECT problem FROM streamld.capture_stale WHERE stream = c.stream AND NOT is_repairing) AS waiting
        FROM streamld.capture_state AS c
        WHERE is_active
        OFFSET 0
    ) AS s
    LEFT JOIN LATERAL (
        SELECT problem, max(changes) AS changes, max(last_key) AS last_key
        FROM (
            SELECT problem, changes, last_key FROM streamld.capture_failure WHERE stream = s.stream
            UNION ALL SELECT problem, 0, NULL FROM streamld.capture_stale WHERE stream = s.stream
            UNION ALL SELECT unnest(s.faults), 0, NULL
            UNION ALL SELECT 'table-altered', 0, NULL WHERE s.is_altered OR s.selection = '*' AND s.hidden_columns <> '{}'
        ) AS found
        GROUP BY problem
    ) AS p ON true;

    CREATE OR REPLACE VIEW streamld.capture_problems (stream, problem, changes, last_key) AS
    SELECT stream, problem, changes, last_key
    FROM streamld.capture_status
    WHERE problem IS NOT NULL;
END
$$;

-- Records the present faults, so that they stay listed after their cause has gone. For a capture without faults, it
-- records the harmless changes of the fingerprint. Gateways call it.
CREATE OR REPLACE FUNCTION streamld.capture_inspect()
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET jit = off
AS $$
DECLARE
    state record;
BEGIN
    FOR state IN
        SELECT *
        FROM streamld.capture_state
        WHERE is_active AND (faults <> '{}' OR present - 'definition' <> fingerprint - 'definition')
    LOOP
        PERFORM FROM streamld.capture_record WHERE stream = state.stream AND generation = state.generation FOR UPDATE SKIP LOCKED;
        CONTINUE WHEN NOT FOUND;

        INSERT INTO streamld.capture_stale (stream, problem)
        SELECT state.stream, unnest(state.faults)
        EXCEPT SELECT stream, problem FROM streamld.capture_stale WHERE NOT is_repairing;

        -- Once a column has changed, its name must not identify it in a restored dump either.
        UPDATE streamld.capture_record
        SET fingerprint = fingerprint || CASE state.faults WHEN '{}' THEN state.present - 'definition' ELSE '{"names": "?"}' END
        WHERE stream = state.stream AND (state.faults = '{}' OR 'columns-changed' = ANY (state.faults));
    END LOOP;
END
$$;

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

INSERT INTO streamld.capture_record (stream, table_name, selection)
SELECT stream, table_name, selection FROM streamld.capture WHERE definition <> ''
ON CONFLICT (stream) DO UPDATE
SET table_name = excluded.table_name, selection = excluded.selection, key_columns = NULL, columns = NULL, fingerprint = NULL;

-- The repair of one capture can restore the access of others, whose streams still lack the skipped changes.
SELECT streamld.capture_inspect();
