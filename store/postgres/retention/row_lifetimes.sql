-- Returns the index and a row_lifetime (store/backend/retention_store.hpp) for the first events of each range. The search for the
-- next event of a key has the form of is_superseded(), which only the index event_key can serve.
PREPARE row_lifetimes (text[], bigint[], bigint[], bigint) AS
SELECT u.place - 1, e.sequence, e.moment, e.replaced_by
FROM unnest($1, $2, $3) WITH ORDINALITY AS u (name, after, count, place)
CROSS JOIN LATERAL (SELECT id FROM streamld.stream_identity WHERE name = u.name LIMIT 1) AS s
CROSS JOIN LATERAL (
    SELECT sequence, created_at * 1000 + coalesce(millisecond, 0) AS moment,
        CASE WHEN key IS NULL OR content_type = 'application/vnd.streamld.tombstone+json' THEN 0 ELSE coalesce((
            SELECT n.sequence
            FROM streamld.event AS n
            WHERE n.stream_id = s.id AND (n.key, n.sequence) > (v.key, v.sequence) AND n.key <= v.key
            ORDER BY n.key, n.sequence
            LIMIT 1), $4)
        END AS replaced_by
    FROM streamld.event AS v
    WHERE stream_id = s.id AND sequence > u.after
    ORDER BY sequence
    LIMIT u.count
) AS e
ORDER BY e.sequence;
