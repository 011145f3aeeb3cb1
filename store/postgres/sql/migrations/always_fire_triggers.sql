-- Replaces the triggers of format 2 that do not fire if session_replication_role is replica.
DO $update$
BEGIN
    IF NOT EXISTS (@OUTDATED@) THEN
        RETURN;
    END IF;
    SET LOCAL search_path = pg_catalog, pg_temp;
    -- This is shorter than the default deadlock_timeout, so a deadlock cancels the update instead of a publisher.
    SET LOCAL lock_timeout = '400ms';
    DROP TRIGGER IF EXISTS renew_journal ON streamld.stream_identity;
    DROP TRIGGER IF EXISTS continue_numbers ON streamld.stream_head;
    DROP TRIGGER IF EXISTS queue_sweep ON streamld.stream_head;

    -- admin/migrate.cpp inserts the three definitions from schema.sql here.
    EXECUTE $schema$
@SCHEMA@
$schema$;
END
$update$;
