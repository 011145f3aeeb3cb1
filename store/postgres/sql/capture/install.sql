-- Installing, inspecting and removing a capture.

-- Describes the parts of a table that a capture depends on: its name, owner, columns, primary key and partitions.
CREATE OR REPLACE FUNCTION streamld.capture_definition(p_table regclass)
RETURNS text
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp SET jit = off
AS $$
BEGIN
    RETURN concat_ws('; ',
        p_table,
        (SELECT relowner::regrole FROM pg_class WHERE oid = p_table),
        (SELECT string_agg(attname || ' ' || format_type(atttypid, atttypmod), ', ' ORDER BY attnum)
         FROM pg_attribute
         WHERE attrelid = p_table AND attnum > 0 AND NOT attisdropped),
        streamld.capture_key_sql(p_table, 't'),
        -- pg_partition_tree() would wait for a lock on the table.
        (WITH RECURSIVE tree (id) AS (
             SELECT p_table::oid UNION ALL SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = id)
         SELECT string_agg(id::regclass::text, ', ' ORDER BY id::regclass::text) FROM tree WHERE id <> p_table));
END
$$;

DO $$
BEGIN
    IF to_regclass('streamld.capture_state') IS NOT NULL THEN
        RETURN;
    END IF;

    -- The table is found through the trigger, because it may have been renamed.
    CREATE VIEW streamld.capture_state (stream, selection, table_id, table_name, has_triggers, can_queue) AS
    SELECT c.stream, c.selection, t.tgrelid,
        coalesce((pg_identify_object('pg_class'::regclass, t.tgrelid, 0)).identity, c.table_name),
        (SELECT count(*) = 2
         FROM pg_trigger
         WHERE tgrelid = t.tgrelid AND tgfoid = t.tgfoid AND tgenabled IN ('O', 'A')),
        (SELECT o.relispopulated
            AND has_schema_privilege(f.proowner, o.relnamespace, 'USAGE')
            AND has_table_privilege(f.proowner, o.oid, 'SELECT')
            AND has_table_privilege(f.proowner, 'streamld.capture_queue'::regclass, 'INSERT')
            AND has_function_privilege(f.proowner, 'streamld.capture_serial()', 'EXECUTE')
         FROM pg_proc AS f, pg_class AS o
         WHERE f.oid = t.tgfoid AND o.oid = to_regclass('streamld.capture_origin'))
    FROM streamld.capture AS c
    LEFT JOIN pg_trigger AS t ON t.tgname = c.name AND t.tgparentid = 0;

    CREATE VIEW streamld.capture_problems (stream, problem, changes, last_key) AS
    SELECT stream, problem, changes, last_key
    FROM streamld.capture_failure
    UNION
    SELECT stream, problem, 0, NULL
    FROM (
        SELECT stream, CASE
            WHEN NOT s.has_triggers THEN 'triggers-missing'
            WHEN NOT s.can_queue THEN 'queue-inaccessible'
            WHEN (SELECT id FROM streamld.stream_identity WHERE id = c.stream_id) IS NULL THEN 'stream-deleted'
            WHEN streamld.capture_definition(s.table_id) <> c.definition THEN 'table-altered'
        END AS problem
        FROM streamld.capture AS c
        JOIN streamld.capture_state AS s USING (stream)
    ) AS found
    WHERE problem IS NOT NULL;
END
$$;

-- Creates or replaces the trigger function, which takes its output settings from capture_install(). It runs as the
-- table's owner, because that role can make to_json() call its own code by defining a cast.
CREATE OR REPLACE FUNCTION streamld.capture_create_function(p_table regclass, p_name text, p_body text)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    table_owner regrole := (SELECT relowner FROM pg_class WHERE oid = p_table);
    may_create boolean := has_schema_privilege(table_owner, 'streamld', 'CREATE');
BEGIN
    EXECUTE format('
        CREATE OR REPLACE FUNCTION streamld.%1$I() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
        SET search_path FROM CURRENT SET timezone FROM CURRENT SET datestyle FROM CURRENT SET intervalstyle FROM CURRENT
        SET bytea_output FROM CURRENT SET extra_float_digits FROM CURRENT SET enable_seqscan = off SET jit = off
        AS %2$L;
        REVOKE ALL ON FUNCTION streamld.%1$I FROM PUBLIC;
        GRANT USAGE ON SCHEMA streamld TO %3$s;
        GRANT SELECT ON streamld.capture_origin TO %3$s;
        GRANT INSERT ON streamld.capture_queue TO %3$s', p_name, p_body, table_owner);
    -- A role can become the owner of a function only while it may create objects in the function's schema.
    IF NOT may_create THEN
        EXECUTE format('GRANT CREATE ON SCHEMA streamld TO %s', table_owner);
    END IF;
    EXECUTE format('ALTER FUNCTION streamld.%I OWNER TO %s', p_name, table_owner);
    IF NOT may_create THEN
        EXECUTE format('REVOKE CREATE ON SCHEMA streamld FROM %s', table_owner);
    END IF;
END
$$;

-- Creates or enables the triggers. It drops none, because that would block the table's readers during the load.
CREATE OR REPLACE FUNCTION streamld.capture_create_triggers(p_table regclass, p_name text)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    wanted record;
BEGIN
    FOR wanted IN
        SELECT w.*, t.tgenabled
        FROM (
            VALUES
                (p_table, p_name, 'AFTER INSERT OR UPDATE OR DELETE', 'ROW', ''),
                (p_table, p_name || '_truncate', 'BEFORE TRUNCATE', 'STATEMENT', '')
            UNION ALL
            SELECT relid, p_name || '_truncate', 'BEFORE TRUNCATE', 'STATEMENT', 'partition'
            FROM pg_partition_tree(p_table)
            WHERE isleaf AND level > 0
        ) AS w (relation, name, events, level, argument)
        LEFT JOIN pg_trigger AS t ON t.tgrelid = w.relation AND t.tgname = w.name
    LOOP
        IF wanted.tgenabled IS NULL THEN
            EXECUTE format('CREATE TRIGGER %I %s ON %s FOR EACH %s EXECUTE FUNCTION streamld.%I(%s)',
                wanted.name, wanted.events, wanted.relation, wanted.level, p_name, wanted.argument);
        ELSIF wanted.tgenabled NOT IN ('O', 'A') THEN
            EXECUTE format('ALTER TABLE %s ENABLE TRIGGER %I', wanted.relation, wanted.name);
        END IF;
    END LOOP;
END
$$;

-- Installs or updates a capture, and queues the table's rows and a tombstone for every other key of the stream. The
-- table's lock excludes writers, so no change falls between the load and the triggers.
CREATE OR REPLACE FUNCTION streamld.capture_install(
    p_table regclass, p_stream text, p_name text, p_selection text, p_columns text[]
)
RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET row_security = off SET jit = off
SET timezone = 'UTC' SET datestyle = 'ISO, MDY' SET intervalstyle = iso_8601 SET bytea_output = hex
SET extra_float_digits = 1
AS $$
BEGIN
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        RAISE EXCEPTION 'streamld: installing a capture requires the isolation level READ COMMITTED';
    ELSIF EXISTS (SELECT 1 FROM streamld.capture_state WHERE stream = p_stream AND table_id <> p_table) THEN
        RAISE EXCEPTION 'streamld: the stream already captures another table';
    END IF;
    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', p_table);
    IF NOT (SELECT relispopulated FROM pg_class WHERE oid = 'streamld.capture_origin'::regclass) THEN
        REFRESH MATERIALIZED VIEW streamld.capture_origin;
    END IF;
    PERFORM streamld.capture_create_function(p_table, p_name, streamld.capture_trigger_sql(p_table, p_stream, p_name, p_columns));
    PERFORM streamld.capture_create_triggers(p_table, p_name);

    DELETE FROM streamld.capture WHERE stream = p_stream;
    INSERT INTO streamld.capture (stream, name, table_name, selection, definition, stream_id)
    VALUES (p_stream, p_name, p_table, p_selection, streamld.capture_definition(p_table), (streamld.lock_or_create(p_stream)).id);
    DELETE FROM streamld.capture_failure WHERE stream = p_stream;

    INSERT INTO streamld.retention_rule (is_prefix, name, age, guard_consumers, keep_latest)
    VALUES (false, p_stream, 86400, false, true)
    ON CONFLICT (is_prefix, name) DO UPDATE
    SET keep_latest = true;

    EXECUTE format($load$
        INSERT INTO streamld.capture_queue (stream, key)
        SELECT $1, key
        FROM (
            SELECT key FROM streamld.latest($1) WHERE NOT deleted
            UNION SELECT key FROM streamld.capture_queue WHERE stream = $1 AND payload IS NOT NULL
            EXCEPT SELECT %2$s FROM %1$s AS t
        ) AS removed;

        INSERT INTO streamld.capture_queue (stream, key, payload, problem)
        SELECT $1, key,
            CASE WHEN octet_length(payload) <= 16777216 THEN payload::json END,
            CASE WHEN octet_length(payload) > 16777216 THEN 'row-too-large' END
        FROM (SELECT %2$s, %3$s FROM %1$s AS t OFFSET 0) AS present (key, payload)
        $load$,
        (SELECT CASE relkind WHEN 'p' THEN '' ELSE 'ONLY ' END || p_table::text FROM pg_class WHERE oid = p_table),
        streamld.capture_key_sql(p_table, 't'), streamld.capture_payload_sql(p_table, 't', p_columns))
    USING p_stream;
END
$$;

-- Drops a capture's triggers, and publishes the changes that are still queued.
CREATE OR REPLACE FUNCTION streamld.capture_remove(p_stream text, p_name text)
RETURNS void
LANGUAGE plpgsql SET client_min_messages = warning
AS $$
BEGIN
    EXECUTE format('DROP FUNCTION IF EXISTS streamld.%I() CASCADE', p_name);
    WHILE EXISTS (SELECT 1 FROM streamld.capture_queue WHERE stream = p_stream) LOOP
        PERFORM streamld.capture_drain(p_stream, true);
    END LOOP;
    DELETE FROM streamld.capture WHERE stream = p_stream;
    DELETE FROM streamld.capture_failure WHERE stream = p_stream;
END
$$;

-- The repair of one capture can restore the access of others, whose streams still lack the skipped changes.
INSERT INTO streamld.capture_failure (stream, problem, changes)
SELECT stream, 'queue-inaccessible', 0 FROM streamld.capture_state WHERE NOT can_queue
ON CONFLICT DO NOTHING;

-- The shared objects belong to the owner of the store, and the roles that can run a gateway can drain the queue. All
-- other functions have only their caller's privileges, so any role may call them.
DO $$
DECLARE
    store_owner regrole := (SELECT relowner FROM pg_class WHERE oid = 'streamld.stream_head'::regclass);
    command text;
BEGIN
    FOR command IN
        SELECT format('ALTER TABLE %s OWNER TO %s', oid::regclass, store_owner)
        FROM pg_class
        WHERE relnamespace = 'streamld'::regnamespace AND relname LIKE 'capture%' AND relkind IN ('r', 'v', 'm')
            AND relowner <> store_owner
        UNION ALL
        SELECT format(
            'ALTER FUNCTION %1$s OWNER TO %2$s; ' || CASE
                WHEN prosecdef THEN 'REVOKE ALL ON FUNCTION %1$s FROM PUBLIC'
                ELSE 'GRANT EXECUTE ON FUNCTION %1$s TO PUBLIC'
            END,
            oid::regprocedure, store_owner)
        FROM pg_proc
        WHERE pronamespace = 'streamld'::regnamespace AND proname LIKE 'capture%'
        UNION ALL
        SELECT format('
            GRANT EXECUTE ON FUNCTION streamld.capture_pending, streamld.capture_drain TO %1$s;
            GRANT SELECT ON streamld.capture, streamld.capture_problems TO %1$s',
            coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC'))
        FROM aclexplode((SELECT relacl FROM pg_class WHERE oid = 'streamld.event'::regclass)) AS a
        WHERE a.privilege_type = 'INSERT'
    LOOP
        EXECUTE command;
    END LOOP;
END
$$;
