-- For each existing stream in $1 and each time in $2 (milliseconds), a binary search finds the first event that is not
-- older. `older` is the horizon or an older event, and `first` is an event that is not older, or head + 1.
PREPARE find_moments (text[], bigint[]) AS
SELECT n.place, s.epoch, s.head, s.horizon, s.is_closed, s.floor, s.purged_through, s.has_trimmed_snapshot, s.close_reason, (
    WITH RECURSIVE halves (older, first) AS (
        SELECT s.horizon, s.head + 1
        UNION ALL
        SELECT
            CASE WHEN coalesce(e.moment < m.moment, true) THEN h.middle ELSE r.older END,
            CASE WHEN coalesce(e.moment < m.moment, true) THEN r.first ELSE h.middle END
        FROM halves AS r
        CROSS JOIN LATERAL (SELECT (r.older + r.first) / 2 AS middle) AS h
        LEFT JOIN LATERAL (
            SELECT created_at * 1000 + coalesce(millisecond, 0) AS moment
            FROM streamld.event
            WHERE stream_id = s.id AND sequence = h.middle
            LIMIT 1
        ) AS e ON true
        WHERE r.first - r.older > 1)
    SELECT first FROM halves WHERE first - older = 1)
FROM unnest($1::text[]) WITH ORDINALITY AS n (name, place)
CROSS JOIN LATERAL (
    SELECT *
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE i.name = n.name LIMIT 1
) AS s
LEFT JOIN unnest($2::bigint[]) WITH ORDINALITY AS m (moment, place) ON true
ORDER BY n.place, m.place;
