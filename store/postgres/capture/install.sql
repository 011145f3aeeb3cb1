-- Installing and removing a capture.

-- Creates or replaces the trigger function, which takes its output settings from capture_attach(). It runs as the
-- table's owner, because that role can make to_json() call its own code by defining a cast. A session uses one plan for
-- statements of all sizes, so the plan must not contain a hash table, whose size is fixed in advance.
CREATE OR REPLACE FUNCTION streamld.capture_set_function(p_table regclass, p_name text, p_body text)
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
        SET plan_cache_mode = force_generic_plan SET enable_hashjoin = off
        AS %2$L;
        REVOKE ALL ON FUNCTION streamld.%1$I FROM PUBLIC;
        GRANT USAGE ON SCHEMA streamld TO %3$s;
        GRANT SELECT ON streamld.capture_origin, streamld.capture_record, streamld.capture_stale TO %3$s;
        GRANT INSERT ON streamld.capture_queue, streamld.capture_stale TO %3$s', p_name, p_body, table_owner);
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

-- Creates or enables the triggers. It drops them only to change their level, because that blocks the table's readers.
-- With p_is_always, they also fire if session_replication_role is replica.
CREATE OR REPLACE FUNCTION streamld.capture_set_triggers(p_table regclass, p_name text, p_is_per_row boolean, p_is_always boolean)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    item record;
BEGIN
    FOR item IN
        SELECT tgname
        FROM pg_trigger
        WHERE tgrelid = p_table AND starts_with(tgname, p_name) AND tgname <> p_name || '_truncate' AND (tgtype & 1 = 1) <> p_is_per_row
    LOOP
        EXECUTE format('DROP TRIGGER %I ON %s', item.tgname, p_table);
    END LOOP;

    FOR item IN
        SELECT *
        FROM (
            VALUES
                (p_is_per_row, p_table, '', 'AFTER INSERT OR UPDATE OR DELETE', 'FOR EACH ROW', ''),
                (NOT p_is_per_row, p_table, '_insert', 'AFTER INSERT', 'REFERENCING NEW TABLE new_rows', ''),
                (NOT p_is_per_row, p_table, '_update', 'AFTER UPDATE', 'REFERENCING OLD TABLE old_rows NEW TABLE new_rows', ''),
                (NOT p_is_per_row, p_table, '_delete', 'AFTER DELETE', 'REFERENCING OLD TABLE old_rows', ''),
                (true, p_table, '_truncate', 'BEFORE TRUNCATE', '', '')
            UNION ALL
            SELECT isleaf AND level > 0, relid, '_truncate', 'BEFORE TRUNCATE', '', 'partition' FROM pg_partition_tree(p_table)
        ) AS w (is_wanted, relation, suffix, events, options, argument)
        WHERE is_wanted AND NOT EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = relation AND tgname = p_name || suffix)
    LOOP
        EXECUTE format('CREATE TRIGGER %I %s ON %s %s EXECUTE FUNCTION streamld.%I(%s)',
            p_name || item.suffix, item.events, item.relation, item.options, p_name, item.argument);
    END LOOP;

    FOR item IN
        SELECT tgrelid::regclass, tgname
        FROM pg_trigger
        WHERE tgrelid IN (SELECT p_table UNION SELECT relid FROM pg_partition_tree(p_table)) AND starts_with(tgname, p_name)
            AND tgenabled <> 'A' AND (tgenabled <> 'O' OR p_is_always)
    LOOP
        EXECUTE format('ALTER TABLE %s ENABLE %s TRIGGER %I', item.tgrelid, CASE WHEN p_is_always THEN 'ALWAYS' END, item.tgname);
    END LOOP;
END
$$;

-- Does a capture take over the streams of the remembered capture p_earlier?
CREATE OR REPLACE FUNCTION streamld.capture_supersedes(p_stream text, p_is_template boolean, p_earlier text)
RETURNS boolean
LANGUAGE sql IMMUTABLE
AS $$
    SELECT p_earlier = p_stream COLLATE "C" OR p_is_template AND starts_with(p_earlier, split_part(p_stream, '{', 1) COLLATE "C")
$$;

-- An earlier script knows no conditions, and would publish all rows. capture_attach() saves them after its own insert.
CREATE OR REPLACE FUNCTION streamld.capture_protect_conditions()
RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
    IF EXISTS (SELECT 1 FROM streamld.capture_condition WHERE streamld.capture_supersedes(NEW.stream, NEW.stream_id = 0, stream)) THEN
        RAISE EXCEPTION 'streamld: the stream has other conditions now, so print this script again with --where';
    END IF;
    RETURN NEW;
END
$$;

-- The key `capture_hidden:STREAM<tab>COLUMN` of streamld.meta has the time at which a published column was hidden. A
-- current script checks that time and deletes the key, so this trigger stops only the scripts of 0.4.0.
CREATE OR REPLACE FUNCTION streamld.capture_protect_columns()
RETURNS trigger
LANGUAGE plpgsql
AS $$
BEGIN
    IF EXISTS (SELECT 1 FROM streamld.meta WHERE key IN (SELECT 'capture_hidden:' || NEW.stream || chr(9) || unnest(NEW.columns) COLLATE "C")) THEN
        RAISE EXCEPTION 'streamld: the stream has other columns now, so print this script again with --columns';
    END IF;
    RETURN NEW;
END
$$;

DO $$
BEGIN
    IF NOT EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = 'streamld.capture_record'::regclass AND tgname = 'protect_columns') THEN
        CREATE TRIGGER protect_columns BEFORE INSERT ON streamld.capture_record
        FOR EACH ROW EXECUTE FUNCTION streamld.capture_protect_columns();
    END IF;
    IF NOT EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = 'streamld.capture'::regclass AND tgname = 'protect_conditions') THEN
        CREATE TRIGGER protect_conditions BEFORE INSERT ON streamld.capture
        FOR EACH ROW EXECUTE FUNCTION streamld.capture_protect_conditions();
    END IF;
END
$$;

-- A new capture must not take over streams that have another use. The command has checked this only in its own database.
CREATE OR REPLACE FUNCTION streamld.capture_require_free(p_scope streamld.capture_scope)
RETURNS void
LANGUAGE plpgsql
AS $$
BEGIN
    IF (SELECT count(*) FROM streamld.capture_scope WHERE low < p_scope.high AND p_scope.low < high) > 1 THEN
        RAISE EXCEPTION 'streamld: the capture overlaps another one';
    ELSIF EXISTS (SELECT 1 FROM streamld.stream_identity WHERE name >= p_scope.prefix AND name < p_scope.high)
        AND NOT EXISTS (SELECT 1 FROM streamld.retention WHERE prefix = p_scope.prefix AND keep_latest)
    THEN
        RAISE EXCEPTION 'streamld: the prefix already has streams';
    END IF;
END
$$;

-- For the script of a template, because the command has checked the tenants only in its own database.
CREATE OR REPLACE FUNCTION streamld.capture_check_tenants(p_table regclass, p_spec streamld.capture_spec, p_sets_columns boolean)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    prefix constant text := split_part(p_spec.stream, '{', 1);
    earlier record;
BEGIN
    IF (SELECT has_same_columns IS NOT TRUE FROM streamld.capture_state WHERE stream = p_spec.stream) THEN
        PERFORM streamld.capture_relay_all(p_spec.stream);
        IF (SELECT moved > CASE WHEN p_sets_columns THEN stayed ELSE 0 END FROM streamld.capture_compare(p_table, p_spec, false)) THEN
            RAISE EXCEPTION 'streamld: published rows would change their tenant; check the table, and run streamld capture';
        END IF;
    END IF;
    FOR earlier IN
        SELECT table_name, columns || hidden_columns AS names
        FROM streamld.capture_record
        WHERE starts_with(stream, prefix) AND stream NOT IN (SELECT stream FROM streamld.capture)
            AND p_spec.stream NOT IN (SELECT stream FROM streamld.capture_record)
            AND EXISTS (SELECT 1 FROM streamld.stream_identity WHERE starts_with(name, prefix))
    LOOP
        IF streamld.capture_named_table(earlier.table_name) <> p_table OR (p_spec.key)[cardinality(p_spec.key)] = ANY (earlier.names)
            OR (streamld.capture_compare(p_table, p_spec, false)).moved > 0
        THEN
            RAISE EXCEPTION 'streamld: another table or column has filled these streams; choose another prefix, or withdraw its grants and run streamld capture with --drop-history';
        END IF;
    END LOOP;
END
$$;

-- Fails if a script would publish more than the store remembers. p_former has the conditions from the time when it was
-- printed, which it may remove. The flags say whether it was printed with --columns and with --where.
CREATE OR REPLACE FUNCTION streamld.capture_check_scope(
    p_spec streamld.capture_spec, p_selection text, p_former jsonb, p_sets_columns boolean, p_sets_conditions boolean
)
RETURNS void
LANGUAGE plpgsql
AS $$
DECLARE
    has_other_columns constant boolean :=
        EXISTS (SELECT 1 FROM streamld.capture_problems WHERE stream = p_spec.stream AND problem = 'columns-changed');
BEGIN
    PERFORM streamld.capture_lock(p_spec.stream);
    IF NOT p_sets_columns AND EXISTS (
        SELECT 1 FROM streamld.capture_record WHERE stream = p_spec.stream AND selection <> '*' AND (selection <> p_selection OR has_other_columns))
    THEN
        RAISE EXCEPTION 'streamld: the stream has other columns now, so print this script again with --columns';
    ELSIF EXISTS (
        SELECT 1
        FROM streamld.capture_condition, jsonb_each(conditions)
        WHERE streamld.capture_supersedes(p_spec.stream, p_spec.is_template, stream)
            AND (value IS DISTINCT FROM p_spec.conditions -> key AND value IS DISTINCT FROM p_former -> key
                OR has_other_columns AND NOT p_sets_conditions))
    THEN
        RAISE EXCEPTION 'streamld: the stream has other conditions now, so print this script again with --where';
    END IF;
END
$$;

-- Installs or updates a capture's triggers. If the stream may differ from the table, the capture stays stale until
-- capture_finish(). It locks the table last, so that the table's writers wait for nothing else. With p_moves, it takes
-- the capture from another table. p_loads says that a load follows.
CREATE OR REPLACE FUNCTION streamld.capture_attach(
    p_table regclass, p_spec streamld.capture_spec, p_name text, p_selection text, p_given_name text, p_moves boolean,
    p_loads boolean
)
RETURNS void
LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp SET jit = off SET client_min_messages = warning
SET timezone = 'UTC' SET datestyle = 'ISO, MDY' SET intervalstyle = iso_8601 SET bytea_output = hex
SET extra_float_digits = 1
AS $$
DECLARE
    target constant text COLLATE "C" := p_spec.stream;
    primary_key constant text[] := (p_spec.key)[1:cardinality(p_spec.key) - p_spec.is_template::int];
    locked_id bigint := 0;
    previous record;
    is_new boolean;
    keeps_row_trigger boolean;
    is_per_row boolean;
BEGIN
    PERFORM streamld.capture_lock(target);
    IF NOT p_spec.is_template THEN
        locked_id := (streamld.lock_or_create(target)).id;
    END IF;
    IF p_spec.is_template AND NOT EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = 'streamld.leftover'::regclass AND tgname = 'capture_record_trim') THEN
        CREATE TRIGGER capture_record_trim AFTER INSERT ON streamld.leftover
        FOR EACH ROW WHEN (pg_trigger_depth() > 0) EXECUTE FUNCTION streamld.capture_record_trim();
    END IF;
    IF p_spec.is_template AND NOT EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = 'streamld.deleted_stream'::regclass AND tgname = 'capture_record_deletion') THEN
        CREATE TRIGGER capture_record_deletion AFTER INSERT OR UPDATE OF stream_id ON streamld.deleted_stream
        FOR EACH ROW EXECUTE FUNCTION streamld.capture_record_deletion();
    END IF;
    -- A load corrects the direct publishes so far. The capture of an earlier script has no saved heads.
    IF p_loads OR NOT EXISTS (SELECT 1 FROM streamld.capture_record WHERE stream = target AND fingerprint ? 'tables') THEN
        PERFORM streamld.capture_save_heads(array_agg(id))
        FROM streamld.stream_identity
        WHERE streamld.capture_supersedes(target, p_spec.is_template, name);
    END IF;

    EXECUTE format('LOCK TABLE %s IN SHARE ROW EXCLUSIVE MODE', p_table);
    SELECT * INTO previous FROM streamld.capture_state WHERE stream = target AND is_active;
    IF current_setting('transaction_isolation') <> 'read committed' THEN
        RAISE EXCEPTION 'streamld: installing a capture requires the isolation level READ COMMITTED';
    ELSIF previous.table_id <> p_table AND NOT p_moves THEN
        RAISE EXCEPTION 'streamld: the stream already captures another table';
    ELSIF primary_key <> streamld.capture_primary_key(p_table) THEN
        RAISE EXCEPTION 'streamld: this script is for a table with the primary key %', primary_key;
    ELSIF previous.table_id <> p_table THEN
        EXECUTE format('DROP FUNCTION streamld.%I() CASCADE', p_name);
    END IF;
    -- This fails if a column is missing, or if policies hide rows.
    PERFORM streamld.capture_query(format('SELECT %s, %s FROM %s AS t LIMIT 0',
        streamld.capture_row_address_sql('t', p_spec), streamld.capture_row_payload_sql('t', p_spec.columns), p_table));
    IF NOT (SELECT relispopulated FROM pg_class WHERE oid = 'streamld.capture_origin'::regclass) THEN
        REFRESH MATERIALIZED VIEW streamld.capture_origin;
    END IF;

    -- A row trigger that an operator has enabled with ALWAYS may serve an extension that replicates rows. The comment on
    -- the function marks the other triggers, whose level follows the table.
    keeps_row_trigger := EXISTS (
        SELECT 1 FROM pg_trigger WHERE tgrelid = p_table AND tgname = p_name AND tgenabled = 'A' AND obj_description(tgfoid, 'pg_proc') IS NULL);
    -- Statement triggers miss writes through another table of a hierarchy and those of logical replication, and they
    -- must be able to read the table.
    is_per_row := keeps_row_trigger OR streamld.capture_is_subscribed(ARRAY[p_table::oid])
        OR EXISTS (SELECT 1 FROM pg_inherits WHERE p_table IN (inhrelid, inhparent))
        OR (SELECT relkind = 'p' OR relforcerowsecurity FROM pg_class WHERE oid = p_table);
    PERFORM streamld.capture_set_function(p_table, p_name, streamld.capture_trigger_body(p_table, p_name, p_spec, is_per_row));
    PERFORM streamld.capture_set_triggers(p_table, p_name, is_per_row, true);
    EXECUTE format('COMMENT ON FUNCTION streamld.%I IS %L', p_name, CASE WHEN NOT keeps_row_trigger THEN 'streamld chooses the level of the triggers.' END);

    DELETE FROM streamld.capture_record WHERE streamld.capture_supersedes(target, p_spec.is_template, stream);
    INSERT INTO streamld.capture_record (stream, table_name, selection, key_columns, columns, hidden_columns, fingerprint, floor)
    VALUES (
        target, p_given_name, p_selection, p_spec.key, p_spec.columns,
        ARRAY(
            SELECT attname
            FROM pg_attribute
            WHERE attrelid = p_table AND attnum > 0 AND NOT attisdropped AND attgenerated <> 'v' AND attname <> ALL (p_spec.columns)),
        streamld.capture_describe(p_table, p_name, streamld.capture_used_columns(p_spec), NULL),
        (SELECT floor FROM streamld.stream_head WHERE stream_id = locked_id ORDER BY generation DESC LIMIT 1));
    DELETE FROM streamld.capture_condition WHERE streamld.capture_supersedes(target, p_spec.is_template, stream);
    DELETE FROM streamld.capture WHERE stream = target RETURNING (stream_id = 0) <> p_spec.is_template INTO is_new;
    INSERT INTO streamld.capture (stream, name, table_name, selection, definition, stream_id)
    VALUES (target, p_name, p_table, p_selection, '', locked_id);
    INSERT INTO streamld.capture_condition SELECT target, p_spec.conditions WHERE p_spec.conditions <> '{}';
    PERFORM streamld.capture_require_free(s) FROM streamld.capture_scope AS s WHERE capture = target AND is_new IS NOT FALSE;

    DELETE FROM streamld.capture_stale WHERE stream = target AND previous.stream IS NULL;
    INSERT INTO streamld.capture_stale (stream, problem)
    SELECT target, unnest(previous.faults)
    UNION ALL
    SELECT target, 'loading'
    WHERE previous.stream IS NULL OR (previous.columns, previous.selection, previous.conditions) <> (p_spec.columns, p_selection, p_spec.conditions);
    UPDATE streamld.capture_stale SET is_repairing = true WHERE stream = target;
END
$$;

-- Drops a capture's triggers, and publishes the changes that are still queued.
CREATE OR REPLACE FUNCTION streamld.capture_remove(p_stream text, p_name text)
RETURNS void
LANGUAGE plpgsql SET client_min_messages = warning
AS $$
BEGIN
    UPDATE streamld.capture_record
    SET table_name = (SELECT table_name FROM streamld.capture_state WHERE stream = p_stream)
    WHERE stream = p_stream;
    EXECUTE format('DROP FUNCTION IF EXISTS streamld.%I() CASCADE', p_name);
    PERFORM streamld.capture_relay_all(p_stream);
    DELETE FROM streamld.capture WHERE stream = p_stream;
    DELETE FROM streamld.capture_failure WHERE stream = p_stream;
END
$$;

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
        SELECT format('ALTER TYPE streamld.capture_spec OWNER TO %1$s; GRANT USAGE ON TYPE streamld.capture_spec TO PUBLIC', store_owner)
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
            GRANT EXECUTE ON FUNCTION streamld.capture_backlog, streamld.capture_relay, streamld.capture_newest_queued,
                streamld.capture_stamp, streamld.capture_inspect, streamld.capture_check_heads, streamld.capture_check_queue,
                streamld.capture_oldest_stream TO %1$s;
            GRANT SELECT ON streamld.capture, streamld.capture_condition, streamld.capture_problems, streamld.capture_status TO %1$s',
            coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC'))
        FROM aclexplode((SELECT relacl FROM pg_class WHERE oid = 'streamld.event'::regclass)) AS a
        WHERE a.privilege_type = 'INSERT'
    LOOP
        EXECUTE command;
    END LOOP;
END
$$;
