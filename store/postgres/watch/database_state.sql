-- Returns the state_row (restore_detector.hpp) that is compared before each poll.
PREPARE database_state AS
SELECT
    concat_ws('/', extract(epoch FROM pg_postmaster_start_time()), pg_is_in_recovery(),
        pg_relation_filenode('streamld.stream_head')) AS instance,
    'streamld.stream_head'::regclass::oid::text AS table_id,
    max(value) FILTER (WHERE key = 'epochs_renewed') AS renewal,
    max(value) FILTER (WHERE key = 'journal_epoch') AS journal_epoch,
    max(value) FILTER (WHERE key = 'timeline') AS recorded_timeline,
    pg_is_in_recovery() AS is_standby,
    count(*) FILTER (WHERE key = 'schema_version') > 0 AS is_complete,
    (SELECT id FROM streamld.stream_identity ORDER BY id LIMIT 1) IS NOT NULL AS has_streams,
    NOT current_setting('transaction_read_only')::boolean AND has_table_privilege('streamld.meta', 'UPDATE') AS is_writable,
    current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local') AS is_synchronous,
    (extract(epoch FROM clock_timestamp()) * 1000)::bigint AS server_time_ms,
    coalesce((SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1), -1) AS journal_head,
    CASE WHEN pg_is_in_recovery() THEN (extract(epoch FROM pg_last_xact_replay_timestamp()) * 1000)::bigint END AS replayed_time_ms
FROM streamld.meta
WHERE key IN ('epochs_renewed', 'journal_epoch', 'timeline', 'schema_version');
