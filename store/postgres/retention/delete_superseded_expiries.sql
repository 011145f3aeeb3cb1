-- Must precede a trim of the locked streams through $1, because the trim can remove the newer event that has cancelled an
-- expiry. If more than $3 events are trimmed, it reads the expiries instead of the events.
PREPARE delete_superseded_expiries (bigint[], boolean[], bigint) AS
DELETE FROM streamld.key_expiry
WHERE ctid = ANY (ARRAY(
    SELECT unnest(CASE
        WHEN t.keep_latest OR least(t.through, s.head) - s.floor <= $3 THEN ARRAY(
            SELECT (SELECT ctid FROM streamld.key_expiry WHERE stream_id = t.id AND key = e.key AND sequence < e.sequence)
            FROM (
                SELECT key, sequence
                FROM streamld.event
                WHERE NOT t.keep_latest AND stream_id = t.id AND sequence > s.floor AND sequence <= t.through
                UNION ALL
                SELECT key, sequence
                FROM streamld.event
                WHERE t.keep_latest AND stream_id = t.id AND sequence > s.horizon AND sequence <= t.through
                    AND content_type = 'application/vnd.streamld.tombstone+json'
            ) AS e)
        ELSE ARRAY(
            SELECT ctid
            FROM streamld.key_expiry
            WHERE stream_id = t.id AND sequence < t.through AND streamld.is_superseded(t.id, key, sequence, s.head))
    END)
    FROM unnest(current_setting('streamld.locked_ids')::bigint[], $1, $2) AS t (id, through, keep_latest)
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = t.id ORDER BY generation DESC LIMIT 1) AS s
    WHERE t.through IS NOT NULL AND (SELECT max(key) FROM streamld.key_expiry WHERE stream_id = t.id AND key > '') IS NOT NULL));
