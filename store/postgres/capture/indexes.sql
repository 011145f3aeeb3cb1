-- The columns and indexes that let readers skip the row versions that an open snapshot retains. Adding them blocks the
-- writers of all captured tables until the transaction ends, so a script adds them only before the first capture.
-- Otherwise, a gateway or the command runs this file in a short transaction. All functions also work without them.

IF to_regclass('streamld.capture_queue_written') IS NULL
    AND (current_setting('streamld.add_indexes', true) = 'on' OR NOT EXISTS (TABLE streamld.capture))
THEN
    -- A separate default leaves the existing entries unchanged. It also serves the triggers of earlier scripts.
    ALTER TABLE streamld.capture_queue ADD IF NOT EXISTS written xid8;
    ALTER TABLE streamld.capture_queue ALTER written SET DEFAULT pg_current_xact_id();
    -- Serves capture_queued().
    CREATE INDEX capture_queue_written ON streamld.capture_queue (written) WHERE written IS NOT NULL;

    -- Serves capture_saved_head(), in the same way as stream_head_newest.
    ALTER TABLE streamld.capture_head ADD IF NOT EXISTS generation bigint GENERATED ALWAYS AS (head / 256) STORED;
    CREATE INDEX IF NOT EXISTS capture_head_newest ON streamld.capture_head (stream_id, generation DESC);
END IF;

-- Returns a stream's row of capture_head. Callers disable enable_sort, or the planner would prefer the primary key.
EXECUTE format($function$
    CREATE OR REPLACE FUNCTION streamld.capture_saved_head(p_id bigint)
    RETURNS TABLE (head bigint, head_row tid)
    LANGUAGE sql STABLE
    AS 'SELECT head, ctid FROM streamld.capture_head WHERE stream_id = p_id %s LIMIT 1'
    $function$, CASE WHEN to_regclass('streamld.capture_head_newest') IS NOT NULL THEN 'ORDER BY generation DESC' END);
