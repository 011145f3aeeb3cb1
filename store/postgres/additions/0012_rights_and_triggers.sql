-- Puts 0006 to 0011 to work.

-- Their parts belong to the owner of the tables, whoever runs this. Who may serve or read gets what that needs now, and
-- nobody else gets anything.
DO $$
DECLARE
    keeper regrole := (SELECT relowner FROM pg_class WHERE oid = 'streamld.stream_head'::regclass);
    part text;
    given record;
BEGIN
    FOREACH part IN ARRAY ARRAY[
        'retention_rule', 'retention', 'deleted_stream', 'attribute', 'journal_serial', 'journal_queue', 'journal',
        'journal_head', 'leftover'
    ] LOOP
        IF (SELECT relowner FROM pg_class WHERE oid = ('streamld.' || part)::regclass) <> keeper THEN
            EXECUTE format('ALTER TABLE streamld.%I OWNER TO %s', part, keeper);
        END IF;
    END LOOP;
    FOREACH part IN ARRAY ARRAY[
        'check_scope', 'set_retention', 'remove_retention', 'continue_numbers', 'gateway_delete', 'delete_stream',
        'queue_entries', 'queue_change', 'renew_journal', 'first_unplaced', 'gateway_place', 'gateway_journal',
        'sweep_piece', 'gateway_sweep', 'gateway_latest', 'latest', 'gateway_read', 'gateway_carry_deletion',
        'require_triggers'
    ] LOOP
        EXECUTE format('ALTER FUNCTION streamld.%I OWNER TO %s', part, keeper);
        EXECUTE format('REVOKE ALL ON FUNCTION streamld.%I FROM PUBLIC', part);
    END LOOP;

    FOR given IN
        SELECT r.rights, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS role
        FROM (
            VALUES
                ('SELECT', 'events', 'SELECT ON streamld.retention'),
                ('SELECT', 'events', 'EXECUTE ON FUNCTION streamld.latest'),
                ('SELECT', 'stream_head', 'SELECT ON streamld.retention_rule, streamld.deleted_stream, streamld.attribute, '
                    'streamld.journal_serial, streamld.journal_queue, streamld.journal, streamld.journal_head, '
                    'streamld.leftover'),
                ('SELECT', 'event', 'EXECUTE ON FUNCTION streamld.gateway_latest, streamld.gateway_read'),
                ('UPDATE', 'stream_head', 'INSERT, UPDATE ON streamld.attribute'),
                ('UPDATE', 'stream_head', 'EXECUTE ON FUNCTION streamld.set_retention, streamld.remove_retention, '
                    'streamld.gateway_delete, streamld.delete_stream, streamld.gateway_place, streamld.gateway_journal, '
                    'streamld.gateway_sweep, streamld.gateway_carry_deletion, streamld.require_triggers')
        ) AS r (who_may, on_table, rights)
        JOIN pg_class AS c ON c.oid = ('streamld.' || r.on_table)::regclass
        CROSS JOIN aclexplode(c.relacl) AS a
        WHERE a.privilege_type = r.who_may AND a.grantee <> keeper
    LOOP
        EXECUTE format('GRANT %s TO %s', given.rights, given.role);
    END LOOP;
END
$$;

-- Last, since nobody can publish from here to the commit. A journal that was without its trigger, as after loading a dump
-- of an older release, begins anew.
DO $$
BEGIN
    IF EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = 'streamld.stream_head'::regclass AND tgname = 'queue_entries') THEN
        RETURN;
    END IF;

    CREATE TRIGGER renew_journal AFTER UPDATE OF epoch ON streamld.stream_identity
    FOR EACH ROW WHEN (new.epoch <> old.epoch) EXECUTE FUNCTION streamld.renew_journal();

    CREATE TRIGGER continue_numbers BEFORE INSERT ON streamld.stream_head
    FOR EACH ROW WHEN (new.head = 0) EXECUTE FUNCTION streamld.continue_numbers();

    CREATE TRIGGER queue_change AFTER UPDATE OF horizon, is_closed ON streamld.stream_head
    FOR EACH ROW EXECUTE FUNCTION streamld.queue_change();

    CREATE TRIGGER queue_entries AFTER UPDATE ON streamld.stream_head
    REFERENCING OLD TABLE AS heads_before NEW TABLE AS heads_after
    FOR EACH STATEMENT EXECUTE FUNCTION streamld.queue_entries();

    TRUNCATE streamld.journal_queue, streamld.journal, streamld.journal_head, streamld.leftover, streamld.deleted_stream,
        streamld.attribute;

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
END
$$;
