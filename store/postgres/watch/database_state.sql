-- Returns the state_row (restore_detector.hpp) that is compared before each poll.
-- The value of a marker is the ID of the transaction that wrote it. A dump writes all rows in another transaction, which can
-- have the same ID in a new cluster, but then it has also written the schema's version.
PREPARE database_state AS
SELECT
    concat_ws('/', extract(epoch FROM pg_postmaster_start_time()), pg_is_in_recovery(),
        pg_relation_filenode('streamld.stream_head')) AS instance,
    'streamld.stream_head'::regclass::oid::text AS table_id,
    max(value) FILTER (WHERE key = 'epochs_renewed') AS renewal,
    max(value) FILTER (WHERE key = 'journal_epoch') AS journal_epoch,
    max(value) FILTER (WHERE key = 'timeline') AS recorded_timeline,
    count(*) FILTER (WHERE key = 'restore_marker') > 0 AND NOT bool_or(is_original) AS is_copy,
    bool_or(is_original) FILTER (WHERE key = 'restore_marker') AS has_marker,
    pg_is_in_recovery() AS is_standby,
    count(*) FILTER (WHERE key = 'schema_version') > 0 AS is_complete,
    (SELECT id FROM streamld.stream_identity ORDER BY id LIMIT 1) IS NOT NULL AS has_streams,
    NOT current_setting('transaction_read_only')::boolean AND has_table_privilege('streamld.meta', 'UPDATE') AS is_writable,
    current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local') AS is_synchronous,
    (extract(epoch FROM clock_timestamp()) * 1000)::bigint AS server_time_ms,
    coalesce((SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1), -1) AS journal_head,
    CASE WHEN pg_is_in_recovery() THEN (extract(epoch FROM pg_last_xact_replay_timestamp()) * 1000)::bigint END AS replayed_time_ms
FROM (
    SELECT key, value, CASE WHEN key IN ('restore_marker', 'epochs_renewed')
        THEN xmin = value::xid8::xid AND (xmin = (SELECT xmin FROM streamld.meta WHERE key = 'schema_version')) IS NOT TRUE
        ELSE false END AS is_original
    FROM streamld.meta
    WHERE key IN ('epochs_renewed', 'journal_epoch', 'restore_marker', 'timeline', 'schema_version')
) AS meta;
