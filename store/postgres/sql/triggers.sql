-- The triggers. Their functions describe what they do.

-- This trigger, renew_journal and queue_sweep also fire in a session with session_replication_role = replica, such as a
-- bulk load. They must not fire in a logical replication worker, which has no query, because it copies their effects.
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
