-- Returns what restore_detector compares before each poll.
PREPARE database_state AS
SELECT
    concat_ws('/', extract(epoch FROM pg_postmaster_start_time()), pg_is_in_recovery(),
        pg_relation_filenode('streamld.stream_head')),
    'streamld.stream_head'::regclass::oid::text,
    max(value) FILTER (WHERE key = 'epochs_renewed'),
    max(value) FILTER (WHERE key = 'journal_epoch'),
    max(value) FILTER (WHERE key = 'timeline'),
    pg_is_in_recovery(),
    count(*) FILTER (WHERE key = 'schema_version') > 0,
    (SELECT id FROM streamld.stream_identity ORDER BY id LIMIT 1) IS NOT NULL,
    NOT current_setting('transaction_read_only')::boolean AND has_table_privilege('streamld.meta', 'UPDATE'),
    current_setting('synchronous_standby_names') <> '' AND current_setting('synchronous_commit') NOT IN ('off', 'local'),
    (extract(epoch FROM clock_timestamp()) * 1000)::bigint,
    coalesce((SELECT head FROM streamld.journal_head ORDER BY head DESC LIMIT 1), -1),
    CASE WHEN pg_is_in_recovery() THEN (extract(epoch FROM pg_last_xact_replay_timestamp()) * 1000)::bigint END
FROM streamld.meta
WHERE key IN ('epochs_renewed', 'journal_epoch', 'timeline', 'schema_version');
