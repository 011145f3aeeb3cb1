-- Creates the store if it is missing, and adds or repairs three roles with minimal privileges. It is safe to run it again.
-- The roles cannot log in, so grant them to your own: GRANT streamld_publisher TO my_application;

DO $checks$
DECLARE
    owners constant regrole[] := ARRAY(
        SELECT unnest(ARRAY[c.relowner, CASE WHEN NOT has_schema_privilege(n.oid, 'USAGE WITH GRANT OPTION') THEN n.nspowner END])
        FROM pg_namespace AS n
        LEFT JOIN pg_class AS c ON c.relnamespace = n.oid AND c.relname = 'meta'
        WHERE n.nspname = 'streamld');
    other regrole := (SELECT owner FROM unnest(owners) AS owner WHERE NOT pg_has_role(owner, 'USAGE') LIMIT 1);
    missing constant text[] := ARRAY(
        SELECT name FROM unnest('{streamld_publisher,streamld_reader,streamld_gateway}'::text[]) AS name WHERE to_regrole(name) IS NULL);
    wanted text;
BEGIN
    -- Without these checks, GRANT would only warn.
    IF other IS NOT NULL THEN
        RAISE EXCEPTION 'streamld: the store belongs to the role %; run this script as that role, or transfer the store as docs/operations/application-database.md describes', other;
    ELSIF owners = '{}' AND NOT has_database_privilege(current_database(), 'CREATE') THEN
        RAISE EXCEPTION 'streamld: this role may not create the schema streamld; if it should own the store, let the owner of the database run: GRANT CREATE ON DATABASE % TO %',
            quote_ident(current_database()), quote_ident(current_user);
    END IF;

    FOREACH wanted IN ARRAY missing LOOP
        BEGIN
            EXECUTE format('CREATE ROLE %I NOLOGIN', wanted);
        EXCEPTION
            -- Another session has just created it.
            WHEN duplicate_object OR unique_violation THEN
                NULL;
            WHEN insufficient_privilege THEN
                RAISE EXCEPTION 'streamld: this role may not create roles; run this script again after an administrator has run: CREATE ROLE %',
                    array_to_string(missing, '; CREATE ROLE ');
        END;
    END LOOP;

    IF owners[1] IS NULL THEN
        EXECUTE $create$
\ir create.sql
$create$;
    ELSIF EXISTS (SELECT 1 FROM streamld.meta WHERE key = 'schema_version' AND value::text <> '2') THEN
        RAISE EXCEPTION 'streamld: the store has another format; run streamld migrate STORE, and then this script again';
    END IF;
END
$checks$;

GRANT USAGE ON SCHEMA streamld TO streamld_publisher, streamld_reader, streamld_gateway;

-- A gateway can serve, import and mirror, but cannot change the schema. Of the captures' objects, it gets the same as from
-- capture/install.sql. That excludes their trigger functions, which run as the owners of the captured tables.
DO $$
DECLARE
    command text;
BEGIN
    FOR command IN
        -- After a restore without privileges, every role may call every function. A capture relies on that only for
        -- functions that have their caller's privileges.
        SELECT format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', oid::regprocedure)
        FROM pg_proc
        WHERE pronamespace = 'streamld'::regnamespace AND pg_has_role(proowner, 'USAGE') AND prokind = 'f'
            AND proacl IS NULL AND (prosecdef OR proname NOT LIKE 'capture%')
        UNION ALL
        SELECT format('GRANT EXECUTE ON FUNCTION %s TO streamld_gateway', oid::regprocedure)
        FROM pg_proc
        WHERE pronamespace = 'streamld'::regnamespace AND pg_has_role(proowner, 'USAGE') AND prokind = 'f'
            AND (proname NOT LIKE '%capture%' OR prosecdef AND prorettype <> 'trigger'::regtype)
        UNION ALL
        SELECT format('GRANT SELECT ON %s TO streamld_gateway', oid::regclass)
        FROM pg_class
        WHERE relnamespace = 'streamld'::regnamespace AND pg_has_role(relowner, 'USAGE') AND relkind IN ('r', 'v')
            AND (relname NOT LIKE 'capture%' OR relname IN ('capture', 'capture_condition', 'capture_problems', 'capture_status'))
    LOOP
        EXECUTE command;
    END LOOP;
END
$$;
GRANT INSERT, UPDATE ON streamld.meta, streamld.stream_identity, streamld.stream_head, streamld.attribute TO streamld_gateway;
GRANT INSERT, DELETE ON streamld.event, streamld.idempotency TO streamld_gateway;
GRANT INSERT, UPDATE, DELETE ON streamld.consumer, streamld.key_expiry, streamld.pattern_consumer TO streamld_gateway;
GRANT INSERT ON streamld.journal_queue TO streamld_gateway;
GRANT SELECT, USAGE ON streamld.journal_serial TO streamld_gateway;

-- A publisher cannot read events.
GRANT EXECUTE ON FUNCTION
    streamld.publish(text, text, text, text, boolean),
    streamld.publish(text, json, text, text, boolean),
    streamld.publish(text, jsonb, text, text, boolean),
    streamld.publish(text, bytea, text, text, boolean),
    streamld.publish_once(text, text, text, text, text, boolean),
    streamld.publish_once(text, text, json, text, text, boolean),
    streamld.publish_once(text, text, jsonb, text, text, boolean),
    streamld.publish_once(text, text, bytea, text, text, boolean),
    streamld.close(text)
TO streamld_publisher;

-- A reader changes nothing. save_offset() must be granted separately, because it can advance any consumer's offset.
GRANT SELECT ON streamld.events, streamld.stream, streamld.consumer, streamld.retention, streamld.schemas TO streamld_reader;
GRANT EXECUTE ON FUNCTION streamld.text_of(bytea), streamld.latest(text) TO streamld_reader;
