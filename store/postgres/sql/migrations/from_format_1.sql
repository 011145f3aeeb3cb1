-- Converts format 1, with any number of its 15 additions, to format 2. It does nothing if the store has format 2.
-- Tables, views and public functions are changed in place, so that privileges, publications and dependent objects remain.
-- The event table is scanned twice, but only events with attributes are rewritten.
DO $migration$
DECLARE
    version text := (SELECT value FROM streamld.meta WHERE key = 'schema_version');
    table_owner regrole := (SELECT relowner FROM pg_class WHERE oid = 'streamld.stream_head'::regclass);
    has_journal boolean :=
        EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = 'streamld.stream_head'::regclass AND tgname = 'queue_entries');
    old_set_retention oid :=
        to_regprocedure('streamld.set_retention(text, text, bigint, bigint, bigint, bigint, bigint, boolean)');
    old_objects oid[];
    final_statements text[] := '{}';
    statement text;
    item record;
    total bigint;
BEGIN
    IF version = '2' THEN
        RETURN;
    ELSIF version IS DISTINCT FROM '1' THEN
        RAISE EXCEPTION 'streamld: cannot migrate from schema version %', version;
    ELSIF NOT has_journal AND (SELECT value FROM streamld.meta WHERE key = 'additions')::int >= 12 THEN
        RAISE EXCEPTION 'streamld: the schema lacks its triggers; a dump may still be loading';
    END IF;

    -- Other sessions queue behind a lock request, so each attempt gives up before they could be aborted as deadlocked.
    SET LOCAL search_path = pg_catalog, pg_temp;
    SET LOCAL lock_timeout = '300ms';
    FOR attempt IN 1..30 LOOP
        BEGIN
            EXECUTE (
                SELECT 'LOCK TABLE ' || string_agg(to_regclass('streamld.' || name)::text, ', ')
                FROM unnest(ARRAY[
                    'stream', 'events', 'consumer', 'idempotency', 'retention', 'schemas', 'journal_head', 'journal_queue',
                    'journal', 'leftover', 'deleted_stream', 'attribute'
                ]) AS name);
            LOCK TABLE streamld.meta IN EXCLUSIVE MODE;
            EXIT;
        EXCEPTION
            WHEN lock_not_available OR deadlock_detected THEN
                IF attempt = 30 THEN
                    RAISE EXCEPTION 'streamld: another transaction is using the tables; run `streamld migrate` when it has ended'
                        USING ERRCODE = 'lock_not_available';
                END IF;
                PERFORM pg_sleep(0.1);
                -- Autovacuum yields only to a request that has waited for deadlock_timeout.
                PERFORM set_config('lock_timeout', CASE WHEN attempt % 10 = 0 THEN '2s' ELSE '300ms' END, true);
        END;
    END LOOP;
    SET LOCAL lock_timeout = '30s';
    total := (SELECT coalesce(sum(head - horizon), 0) FROM streamld.stream_head);
    RAISE INFO 'streamld: migrated 0 of % events', total;

    -- ------------------------------------------------------------ obsolete objects

    -- pg_restore --clean leaves the objects that its dump does not contain. They can belong to a later format.
    DROP TABLE IF EXISTS streamld.key_checkpoint, streamld.sweep_progress, streamld.key_expiry, streamld.pattern_consumer;
    FOR statement IN
        SELECT format('DROP FUNCTION %s %s', oid::regprocedure, CASE prorettype WHEN 'trigger'::regtype THEN 'CASCADE' END)
        FROM pg_proc
        WHERE pronamespace = 'streamld'::regnamespace AND proname IN (
            'check_name', 'check_publish', 'check_scope', 'continue_numbers', 'fingerprint_of', 'first_unplaced',
            'gateway_append', 'gateway_carry_deletion', 'gateway_create', 'gateway_delete', 'gateway_journal',
            'gateway_latest', 'gateway_place', 'gateway_read', 'gateway_rewind', 'gateway_save_offset', 'gateway_sweep',
            'gateway_trim', 'lock_stream', 'make_stream', 'note_deleted_copy', 'notify_gateways', 'promote_closed',
            'promote_copy', 'publish_event', 'publish_event_once', 'queue_change', 'queue_entries', 'reject_format_1',
            'renew_journal', 'require_triggers', 'sweep_piece', 'merge_positions', 'scan_positions', 'read_journal')
    LOOP
        EXECUTE statement;
    END LOOP;
    IF NOT has_journal THEN
        DROP TABLE IF EXISTS streamld.journal_queue, streamld.journal, streamld.journal_head, streamld.leftover,
            streamld.deleted_stream, streamld.attribute;
    END IF;

    -- set_retention() gains parameters. Functions with a SQL-standard body refer to it by OID and must be redefined.
    IF old_set_retention IS NOT NULL THEN
        final_statements := ARRAY(
            SELECT DISTINCT pg_get_functiondef(objid)
            FROM pg_depend
            WHERE classid = 'pg_proc'::regclass AND refclassid = classid AND refobjid = old_set_retention);
        EXECUTE format('ALTER FUNCTION %s RENAME TO old_set_retention', old_set_retention::regprocedure);
    END IF;

    -- The remaining triggers are the user's. They must not take the conversion for a change of the data.
    FOR item IN
        SELECT tgrelid::regclass AS relation, tgname, CASE tgenabled WHEN 'A' THEN 'ALWAYS' END AS mode
        FROM pg_trigger
        WHERE tgrelid IN ('streamld.event'::regclass, 'streamld.stream_head'::regclass)
            AND NOT tgisinternal AND tgenabled IN ('O', 'A')
    LOOP
        EXECUTE format('ALTER TABLE %s DISABLE TRIGGER %I', item.relation, item.tgname);
        final_statements :=
            final_statements || format('ALTER TABLE %s ENABLE %s TRIGGER %I', item.relation, item.mode, item.tgname);
    END LOOP;

    -- ------------------------------------------------------------ existing tables

    DROP INDEX IF EXISTS streamld.stream_head_newest, streamld.journal_stream;
    ALTER TABLE streamld.stream_head
        DROP CONSTRAINT stream_head_head_check,
        DROP CONSTRAINT stream_head_check,
        DROP COLUMN changed,
        ADD COLUMN IF NOT EXISTS is_closed boolean,
        ADD COLUMN has_trimmed_snapshot boolean NOT NULL DEFAULT false,
        ADD COLUMN floor bigint NOT NULL DEFAULT 0,
        ADD COLUMN purged_through bigint NOT NULL DEFAULT 0,
        ADD COLUMN generation bigint NOT NULL DEFAULT 0,
        ADD COLUMN close_at bigint,
        ADD COLUMN close_reason text,
        ADD CONSTRAINT stream_head_bounds
            CHECK (0 <= floor AND floor <= horizon AND horizon <= head AND head <= 9007199254740991),
        SET (fillfactor = 50);

    -- The new name makes old gateways fail to read events, which they would deliver without attributes.
    ALTER TABLE streamld.event RENAME is_checked TO is_validated;
    ALTER TABLE streamld.event
        ADD COLUMN IF NOT EXISTS millisecond smallint,
        ADD COLUMN attributes text,
        ADD COLUMN has_json_wrapper boolean;

    ALTER TABLE IF EXISTS streamld.retention_rule
        ADD COLUMN IF NOT EXISTS keep_latest boolean NOT NULL DEFAULT false,
        ADD COLUMN IF NOT EXISTS keep_from_snapshot boolean NOT NULL DEFAULT false,
        ADD COLUMN IF NOT EXISTS tombstone_age bigint,
        ADD COLUMN IF NOT EXISTS close_after bigint;

    IF has_journal THEN
        FOREACH statement IN ARRAY ARRAY['stream_id', 'after', 'through'] LOOP
            EXECUTE format('ALTER TABLE streamld.journal_queue ALTER %1$s TYPE bigint[] USING ARRAY[%1$s]', statement);
            EXECUTE format('ALTER TABLE streamld.journal_queue RENAME %1$s TO %1$ss', statement);
        END LOOP;
        ALTER TABLE streamld.leftover
            DROP COLUMN first,
            DROP COLUMN last,
            DROP COLUMN part,
            ADD COLUMN is_deletion boolean NOT NULL DEFAULT false,
            ADD COLUMN is_waiting boolean NOT NULL DEFAULT false;
        UPDATE streamld.leftover
        SET is_deletion = true
        WHERE NOT EXISTS (SELECT 1 FROM streamld.stream_identity WHERE id = stream_id);
    END IF;

    -- Postgres 18 names a NOT NULL constraint after its column, but does not rename it with the column.
    FOR statement IN
        SELECT format('ALTER TABLE streamld.%1$s RENAME CONSTRAINT %2$I TO %1$s_%3$s_not_null', relname, conname, attname)
        FROM pg_constraint
        JOIN pg_class ON pg_class.oid = conrelid
        JOIN pg_attribute ON attrelid = conrelid AND attnum = conkey[1]
        WHERE connamespace = 'streamld'::regnamespace AND contype = 'n' AND relname IN ('event', 'journal_queue')
            AND attname IN ('is_validated', 'stream_ids', 'afters', 'throughs')
    LOOP
        EXECUTE statement;
    END LOOP;

    -- ------------------------------------------------------------ new objects

    -- The addition that started the journal also set the privileges of the objects listed here.
    old_objects := ARRAY(
        SELECT oid
        FROM (
            SELECT oid, relname FROM pg_class WHERE relnamespace = 'streamld'::regnamespace
            UNION ALL
            SELECT oid, proname FROM pg_proc WHERE pronamespace = 'streamld'::regnamespace
        ) AS o (oid, name)
        WHERE has_journal
            OR name NOT IN ('retention_rule', 'retention', 'journal_serial', 'remove_retention', 'delete_stream', 'latest'));

    -- schema/migrate.cpp inserts schema.sql here, with IF NOT EXISTS and OR REPLACE added to its statements.
    EXECUTE $schema$
@SCHEMA@
$schema$;

    -- New objects belong to the owner of the tables. A role gets the privileges of a publisher, reader or gateway on them
    -- (see roles.sql) if it has the corresponding privilege on a model object.
    FOR item IN
        SELECT 'TABLE ' || oid::regclass AS object, relname AS name, 'SELECT' AS privilege
        FROM pg_class
        WHERE relnamespace = 'streamld'::regnamespace AND relkind IN ('r', 'v', 'S') AND oid <> ALL (old_objects)
        UNION ALL
        SELECT 'FUNCTION ' || oid::regprocedure, proname, 'EXECUTE'
        FROM pg_proc
        WHERE pronamespace = 'streamld'::regnamespace AND oid <> ALL (old_objects)
    LOOP
        EXECUTE format('ALTER %1$s OWNER TO %2$s; REVOKE ALL ON %1$s FROM PUBLIC', item.object, table_owner);
        FOR statement IN
            SELECT format('GRANT %s ON %s TO %s %s', item.privilege, item.object,
                coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC'),
                CASE WHEN a.is_grantable THEN 'WITH GRANT OPTION' END)
            FROM (
                SELECT * FROM (VALUES
                    (1, item.name = 'set_retention' AND has_journal, old_set_retention, 'EXECUTE'),
                    (2, item.name IN ('publish_once', 'close'),
                        'streamld.publish(text, text, text, text, boolean)'::regprocedure::oid, 'EXECUTE'),
                    (3, item.name IN ('retention', 'schemas', 'latest'), 'streamld.events'::regclass::oid, 'SELECT'),
                    (4, item.name IN ('key_checkpoint', 'newest_per_key', 'is_superseded', 'read_pages'),
                        'streamld.event'::regclass::oid, 'SELECT'),
                    (5, item.privilege = 'SELECT' OR item.name = 'changed_streams',
                        'streamld.stream_head'::regclass::oid, 'SELECT'),
                    (6, true, 'streamld.stream_head'::regclass::oid, 'UPDATE')
                ) AS m (rank, applies, id, privilege)
                WHERE applies
                ORDER BY rank
                LIMIT 1
            ) AS model
            CROSS JOIN aclexplode(CASE model.privilege
                WHEN 'EXECUTE' THEN (SELECT coalesce(proacl, acldefault('f', proowner)) FROM pg_proc WHERE oid = model.id)
                ELSE (SELECT relacl FROM pg_class WHERE oid = model.id)
            END) AS a
            WHERE a.privilege_type = model.privilege
        LOOP
            EXECUTE statement;
        END LOOP;
    END LOOP;
    FOR statement IN
        SELECT format('GRANT %s TO %s', privileges, coalesce(nullif(a.grantee, 0)::regrole::text, 'PUBLIC'))
        FROM aclexplode((SELECT relacl FROM pg_class WHERE oid = 'streamld.stream_head'::regclass)) AS a
        CROSS JOIN unnest(ARRAY[
            'INSERT, UPDATE ON streamld.attribute',
            'INSERT, UPDATE, DELETE ON streamld.key_expiry, streamld.pattern_consumer',
            'INSERT ON streamld.journal_queue',
            'USAGE ON streamld.journal_serial'
        ]) AS privileges
        WHERE a.privilege_type = 'UPDATE'
    LOOP
        EXECUTE statement;
    END LOOP;

    -- ------------------------------------------------------------ rows

    -- After logical replication the sequence lags, and the tasks below could collide with existing ones. Negative serials
    -- avoid that, and leave the sequence for store/postgres/schema/sequence_repair.hpp to diagnose.
    INSERT INTO streamld.leftover (serial, stream_id)
    SELECT -stream_id, stream_id
    FROM streamld.stream_head
    WHERE horizon > 0 OR head >= 4096;

    -- Format 1 does not record whether a trim has passed a snapshot, so any trim counts.
    ALTER TABLE streamld.stream_head DISABLE TRIGGER queue_sweep;
    UPDATE streamld.stream_head
    SET is_closed = is_closed IS TRUE, floor = horizon, generation = head / 32,
        has_trimmed_snapshot = horizon > 0 AND horizon > coalesce((
            SELECT d.head
            FROM streamld.stream_identity AS i
            JOIN streamld.deleted_stream AS d ON d.name = i.name
            WHERE i.id = stream_head.stream_id), 0);
    ALTER TABLE streamld.stream_head
        ALTER is_closed SET DEFAULT false, ALTER is_closed SET NOT NULL, ENABLE ALWAYS TRIGGER queue_sweep;

    IF NOT has_journal THEN
        INSERT INTO streamld.journal (position, stream_id, after, through, kind)
        SELECT row_number() OVER (ORDER BY stream_id, kind), stream_id, after, head, kind
        FROM (
            SELECT stream_id, 0 AS after, head, 0 AS kind FROM streamld.stream_head WHERE head > 0
            UNION ALL
            SELECT stream_id, head, head, 1 FROM streamld.stream_head WHERE is_closed
        ) AS entries;
        INSERT INTO streamld.journal_head (head, serial, snapshot)
        SELECT count(*), 0, pg_current_snapshot()
        FROM streamld.journal;
        INSERT INTO streamld.meta (key, value)
        VALUES ('journal_epoch', left(replace(gen_random_uuid()::text, '-', ''), 16))
        ON CONFLICT (key) DO UPDATE
        SET value = excluded.value;
    END IF;

    FOR item IN
        SELECT *
        FROM (
            SELECT ctid, row_number() OVER () AS n, content_type LIKE 'application/vnd.streamld.attributed%' AS is_wrapped
            FROM streamld.event
        ) AS e
        WHERE is_wrapped OR n % 100000 = 0
    LOOP
        IF item.is_wrapped THEN
            UPDATE streamld.event AS e
            SET (content_type, payload, attributes, has_json_wrapper) =
                (SELECT * FROM streamld.split_attributes(e.content_type, e.payload))
            WHERE ctid = item.ctid;
        END IF;
        IF item.n % 100000 = 0 THEN
            RAISE INFO 'streamld: migrated % of % events', least(item.n, total), total;
        END IF;
    END LOOP;

    FOREACH statement IN ARRAY final_statements LOOP
        EXECUTE statement;
    END LOOP;
    DROP FUNCTION IF EXISTS streamld.old_set_retention;
    DELETE FROM streamld.meta WHERE key IN ('additions', 'probe');
    UPDATE streamld.meta SET value = '2' WHERE key = 'schema_version';
    RAISE INFO 'streamld: migrated % of % events', total, total;
END
$migration$;
