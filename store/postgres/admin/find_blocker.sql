-- Returns the session at the end of the chain of locks for which the process $1 waits. If $1 is 0, the chain starts at
-- any session of a gateway that has waited for two seconds. The process ID of a prepared transaction is 0. The state of
-- another role's session is NULL without the privileges of pg_read_all_stats.
PREPARE find_blocker (bigint) AS
WITH RECURSIVE chain (pid, depth) AS (
    SELECT pid, 0
    FROM pg_stat_activity
    WHERE pid = $1 OR $1 = 0 AND wait_event_type = 'Lock' AND query_start < now() - interval '2s'
        AND (datname, usename, application_name) = (current_database(), session_user, current_setting('application_name'))
    UNION
    SELECT unnest(pg_blocking_pids(pid)), depth + 1
    FROM chain
    WHERE depth < 4
)
SELECT pid::bigint, application_name, state, wait_event = 'SyncRep'
FROM chain
LEFT JOIN pg_stat_activity USING (pid)
WHERE depth > 0
ORDER BY pg_blocking_pids(pid) <> '{}', xact_start
LIMIT 1;
