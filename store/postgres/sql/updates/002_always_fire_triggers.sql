-- Replaces the triggers that do not fire if session_replication_role is replica.
DO $$
BEGIN
    PERFORM
    FROM pg_trigger
    WHERE tgrelid IN ('streamld.stream_head'::regclass, 'streamld.stream_identity'::regclass)
        AND tgname IN ('continue_numbers', 'renew_journal', 'queue_sweep') AND tgenabled = 'O';
    IF NOT FOUND THEN
        RETURN;
    END IF;
    -- This is shorter than the default deadlock_timeout, so a deadlock cancels the update instead of a publisher.
    SET LOCAL lock_timeout = '400ms';
    DROP TRIGGER IF EXISTS renew_journal ON streamld.stream_identity;
    DROP TRIGGER IF EXISTS continue_numbers ON streamld.stream_head;
    DROP TRIGGER IF EXISTS queue_sweep ON streamld.stream_head;

    CREATE TRIGGER continue_numbers BEFORE INSERT ON streamld.stream_head
    FOR EACH ROW WHEN (new.head = 0
        AND (current_query() IS NOT NULL OR current_setting('session_replication_role') <> 'replica'))
    EXECUTE FUNCTION streamld.continue_numbers();
    ALTER TABLE streamld.stream_head ENABLE ALWAYS TRIGGER continue_numbers;

    CREATE TRIGGER renew_journal AFTER UPDATE OF epoch ON streamld.stream_identity
    FOR EACH ROW WHEN (new.epoch <> old.epoch
        AND (current_query() IS NOT NULL OR current_setting('session_replication_role') <> 'replica'))
    EXECUTE FUNCTION streamld.renew_journal();
    ALTER TABLE streamld.stream_identity ENABLE ALWAYS TRIGGER renew_journal;

    CREATE TRIGGER queue_sweep AFTER UPDATE OF horizon, floor, purged_through ON streamld.stream_head
    FOR EACH ROW WHEN ((new.horizon > old.horizon OR new.floor > old.floor OR new.purged_through > old.purged_through)
        AND (current_query() IS NOT NULL OR current_setting('session_replication_role') <> 'replica'))
    EXECUTE FUNCTION streamld.queue_sweep();
    ALTER TABLE streamld.stream_head ENABLE ALWAYS TRIGGER queue_sweep;
END
$$;
