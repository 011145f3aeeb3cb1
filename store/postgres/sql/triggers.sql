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

CREATE TRIGGER reject_format_1 BEFORE INSERT ON streamld.meta
EXECUTE FUNCTION streamld.reject_format_1('_INSERT INTO streamld.meta (key, value)_VALUES (''probe'',%', '%');
CREATE TRIGGER reject_format_1 BEFORE DELETE ON streamld.consumer
EXECUTE FUNCTION streamld.reject_format_1('_WITH known AS (%), forgotten AS (%', '%');
CREATE TRIGGER reject_format_1 BEFORE DELETE ON streamld.event
EXECUTE FUNCTION streamld.reject_format_1('_WITH next AS (%bytes_before%', '%');
CREATE TRIGGER reject_format_1 BEFORE INSERT OR DELETE ON streamld.retention_rule
EXECUTE FUNCTION streamld.reject_format_1('SELECT streamld.%_retention($1, $2%', 'streamld');
CREATE TRIGGER reject_format_1 BEFORE INSERT OR DELETE ON streamld.schema_rule
EXECUTE FUNCTION streamld.reject_format_1('SELECT streamld.%_schema($1, $2%', 'streamld');
