-- Finds a stream in $1 that lacks its event in $2 or its end in $3, or whose event was written
-- after the time in $4. The latter is a different event with the same number. A mirror rewinds its
-- copies on purpose, and leaves a row in `meta` when it does.
-- A copy has another machine's timestamps, so the later time $5 applies to it instead.
PREPARE find_missing_event (text[], bigint[], boolean[], bigint[], bigint) AS
SELECT 1
FROM unnest($1, $2, $3, $4) AS k (name, head, has_ended, written_by)
LEFT JOIN streamld.stream AS s ON s.name = k.name
WHERE NOT EXISTS (SELECT 1 FROM streamld.deleted_stream AS d WHERE d.name = k.name AND d.head >= k.head)
    AND NOT EXISTS (SELECT 1 FROM streamld.meta WHERE key = 'deleted_copy:' || k.name)
    AND (coalesce(s.head, 0) < k.head
        OR (k.has_ended AND k.head > 0 AND NOT (
            SELECT head = k.head AND is_closed FROM streamld.stream_head WHERE stream_id = s.id ORDER BY generation DESC LIMIT 1))
        OR (SELECT e.created_at * 1000 + coalesce(e.millisecond, 0)
            FROM streamld.event AS e
            WHERE e.stream_id = s.id AND e.sequence = k.head) > coalesce(
                (SELECT $5 FROM streamld.attribute AS a WHERE a.stream_id = s.id AND a.name = 'streamld.mirrored'),
                k.written_by))
LIMIT 1;
