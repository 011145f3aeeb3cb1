-- What the store remembers of each capture, and how it detects that a stream may differ from its table.

DO $$
BEGIN
    IF EXISTS (SELECT 1 FROM pg_class WHERE relnamespace = 'streamld'::regnamespace AND relname = 'capture_record') THEN
        RETURN;
    END IF;

    -- A row outlives its capture. A legacy capture has only the first three columns. `table_name` is the name that the
    -- command was given, whereas that of the table `capture` follows a rename.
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
    IF EXISTS (SELECT 1 FROM pg_attribute WHERE attrelid = to_regclass('streamld.capture_state') AND attname = 'conditions') THEN
        RETURN;
    END IF;

    -- The conditions of --where, which also outlive their capture. Earlier scripts replace the rows of capture_record.
    CREATE TABLE IF NOT EXISTS streamld.capture_condition (stream text COLLATE "C" PRIMARY KEY, conditions jsonb NOT NULL);

    -- Who is loading a capture's rows. Gateways leave the load to the holder until the lease expires.
    CREATE TABLE IF NOT EXISTS streamld.capture_lease (
        stream text COLLATE "C" PRIMARY KEY,
        holder text NOT NULL,
        expires_at timestamptz NOT NULL
    );

    -- The head of each stream after the capture's last append. Later events were published directly.
    CREATE TABLE IF NOT EXISTS streamld.capture_head (stream_id bigint PRIMARY KEY, head bigint NOT NULL) WITH (fillfactor = 70);

    -- A capture owns the streams from `low` up to, but not including, `high`. Only a template has a prefix.
    CREATE OR REPLACE VIEW streamld.capture_scope (capture, prefix, low, high) AS
    SELECT stream, prefix, coalesce(prefix, stream), coalesce(left(prefix, -1) || chr(ascii(right(prefix, 1)) + 1), stream || chr(1))
    FROM (SELECT stream, CASE stream_id WHEN 0 THEN split_part(stream, '{', 1) END AS prefix FROM streamld.capture) AS c;

    -- All captures, including removed ones. `faults` lists the present reasons for a repair. Earlier scripts use this
    -- view, so new columns go to the end.
    CREATE OR REPLACE VIEW streamld.capture_state AS
    SELECT a.stream, a.selection, triggered AS table_id,
        coalesce((pg_identify_object('pg_class'::regclass, (present ->> 'table')::oid, 0)).identity, a.table_name) AS table_name,
        t.has_triggers, q.can_queue, a.name IS NOT NULL AS is_active, a.table_name AS remembered_name, a.generation,
        -- The load of an earlier script would ignore the conditions, but fails without a key.
        CASE a.conditions WHEN '{}' THEN r.key_columns END AS key_columns,
        r.columns, r.hidden_columns, r.fingerprint, present, t.is_altered,
        CASE
            WHEN known = (present ->> 'table')::oid THEN present -> 'numbers' = r.fingerprint -> 'numbers'
            WHEN r.stream IS NOT NULL AND triggered IS NOT NULL THEN starts_with(present ->> 'names', r.fingerprint ->> 'names')
            WHEN NOT t.is_altered THEN true
        END AS has_same_columns,
        array_remove(ARRAY[
            CASE WHEN NOT t.has_triggers THEN 'triggers-missing' END,
            CASE WHEN NOT q.can_queue THEN 'queue-inaccessible' END,
            (SELECT 'table-replaced' FROM pg_class WHERE oid = given AND oid <> triggered AND relkind IN ('r', 'p')),
            CASE
                WHEN r.stream IS NULL AND t.is_altered THEN 'changes-missed'
                WHEN a.conditions <> '{}' AND NOT r.fingerprint ? 'tables' THEN 'changes-missed' -- An earlier dump was restored.
                WHEN r.stream IS NOT NULL AND triggered IS NOT NULL THEN streamld.capture_find_change(r.fingerprint, present)
            END,
            CASE
                WHEN a.stream_id = 0 THEN NULL
                WHEN (SELECT id FROM streamld.stream_identity WHERE id = a.stream_id) IS NULL THEN 'stream-deleted'
                WHEN h.is_closed THEN 'stream-closed'
                WHEN h.floor > r.floor THEN 'rows-trimmed'
            END], NULL) AS faults,
        a.given_name, a.conditions, r.key_columns AS address_columns,
        q.is_restored AND r.stream IS NOT NULL AS is_restored
    FROM (
        SELECT stream, c.name, c.stream_id, r.generation, nullif(c.definition, '') AS legacy_definition,
            coalesce(c.selection, r.selection) AS selection, coalesce(c.table_name, r.table_name) AS table_name,
            coalesce(r.table_name, c.table_name) AS given_name, coalesce(w.conditions, '{}') AS conditions
        FROM streamld.capture AS c
        FULL JOIN streamld.capture_record AS r USING (stream)
        LEFT JOIN streamld.capture_condition AS w USING (stream)
    ) AS a
    LEFT JOIN streamld.capture_record AS r ON r.stream = a.stream AND a.legacy_definition IS NULL
    CROSS JOIN streamld.capture_known_table(r.fingerprint) AS known
    CROSS JOIN streamld.capture_table(a.name, a.table_name, known) AS triggered
    CROSS JOIN streamld.capture_named_table(a.given_name) AS given
    CROSS JOIN streamld.capture_describe(
        coalesce(triggered, streamld.capture_named_table(a.table_name), known), a.name,
        r.key_columns || r.columns || ARRAY(SELECT jsonb_object_keys(a.conditions)), r.fingerprint) AS present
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
            AND (r.stream IS NULL OR has_table_privilege(f.proowner, 'streamld.capture_record'::regclass, 'SELECT')),
            -- A restored trigger function has the old OIDs, and searches the catalog at each call.
            strpos(f.prosrc, format('(TG_RELID = %s OR', triggered)) = 0 AND triggered IS NOT NULL
                OR strpos(f.prosrc, format('::regproc = %s AND', 'streamld.capture_serial'::regproc::oid)) = 0
        FROM pg_proc AS f, pg_class AS o
        WHERE f.proname = a.name::name AND f.pronamespace = o.relnamespace AND o.oid = to_regclass('streamld.capture_origin')
        LIMIT 1
    ) AS q (can_queue, is_restored) ON true
    LEFT JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = a.stream_id ORDER BY generation DESC LIMIT 1) AS h ON true;
END
$$;

DO $$
BEGIN
    -- The view of 0.4.0 reports a new column as a problem if the selection is '*'.
    IF pg_get_viewdef(to_regclass('streamld.capture_status')) !~ 's[.]hidden_columns <>'
        AND pg_get_viewdef(to_regclass('streamld.capture_status')) ~ 'is_restored'
    THEN
        RETURN;
    END IF;

    -- One row for each problem, and for each capture without one; see store/capture/status.hpp.
    CREATE OR REPLACE VIEW streamld.capture_status AS
    SELECT s.stream, s.table_name, to_json(s.columns) AS columns,
        (s.fingerprint -> 'tables' IS NULL OR s.is_altered OR s.is_restored OR s.faults || waiting <> '{}'
            OR s.present @? '$.tables.* ? (@.misses_truncate == true)')::int AS is_outdated,
        concat(s.generation, s.faults, hashtextextended((s.present - 'files')::text, 0)) AS version,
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
            UNION ALL SELECT 'table-altered', 0, NULL WHERE s.is_altered OR s.is_restored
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

-- Returns a text that changes whenever capture_status may have changed. It costs about as much as the status of one table.
CREATE OR REPLACE FUNCTION streamld.capture_stamp()
RETURNS text
LANGUAGE plpgsql STABLE SECURITY DEFINER SET search_path = pg_catalog, pg_temp
SET plan_cache_mode = force_generic_plan SET jit = off
AS $$
DECLARE
    tables constant oid[] := ARRAY(
        SELECT tgrelid FROM pg_trigger WHERE tgname >= 'streamld_capture_' AND tgname < 'streamld_capturf'
        UNION SELECT streamld.capture_named_table(table_name)
        FROM (SELECT table_name FROM streamld.capture UNION SELECT table_name FROM streamld.capture_record) AS named
        UNION SELECT unnest('{streamld.capture_queue,streamld.capture_origin,streamld.capture_record}'::regclass[]));
BEGIN
    -- Each change of a row gives it another xmin.
    RETURN concat_ws(' ',
        (SELECT sum(hashtext(xmin::text)) FROM (
            SELECT xmin FROM pg_class WHERE oid = ANY (tables)
            UNION ALL SELECT xmin FROM pg_attribute WHERE attrelid = ANY (tables) AND attnum > 0
            UNION ALL SELECT xmin FROM pg_constraint WHERE conrelid = ANY (tables)
            UNION ALL SELECT xmin FROM pg_trigger WHERE tgrelid = ANY (tables)
            UNION ALL SELECT xmin FROM pg_inherits WHERE inhrelid = ANY (tables) OR inhparent = ANY (tables)
            UNION ALL SELECT xmin FROM pg_proc WHERE proname = ANY ('capture_serial'::name || ARRAY(SELECT name::name FROM streamld.capture))
            UNION ALL SELECT xmin FROM pg_subscription_rel
            UNION ALL SELECT xmin FROM pg_enum
            UNION ALL SELECT xmin FROM pg_namespace
            UNION ALL SELECT xmin FROM pg_auth_members
            UNION ALL SELECT xmin FROM streamld.capture
            UNION ALL SELECT xmin FROM streamld.capture_record
            UNION ALL SELECT xmin FROM streamld.capture_stale
            UNION ALL SELECT xmin FROM streamld.capture_failure) AS versions),
        (SELECT sum(hashtext(concat(c.stream, (
            SELECT concat(is_closed, floor) FROM streamld.stream_head WHERE stream_id = c.stream_id ORDER BY generation DESC LIMIT 1))))
         FROM streamld.capture AS c),
        (SELECT (pg_stat_get_archiver()).stats_reset FROM pg_class WHERE oid = ANY (tables) AND relpersistence = 'u' LIMIT 1));
END
$$;

INSERT INTO streamld.capture_record (stream, table_name, selection)
SELECT stream, table_name, selection FROM streamld.capture WHERE definition <> ''
ON CONFLICT (stream) DO UPDATE
SET table_name = excluded.table_name, selection = excluded.selection, key_columns = NULL, columns = NULL, fingerprint = NULL;

-- The repair of one capture can restore the access of others, whose streams still lack the skipped changes.
PERFORM streamld.capture_inspect();
