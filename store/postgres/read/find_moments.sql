-- For each time in $2 (milliseconds), a binary search finds the first event of the stream $1 that is not older. `older` is
-- the horizon or an older event, and `first` is an event that is not older, or head + 1.
PREPARE find_moments (text, bigint[]) AS
WITH RECURSIVE asked AS (
    SELECT *
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE name = $1
), halves (place, moment, older, first) AS (
    SELECT m.place, m.moment, a.horizon, a.head + 1
    FROM asked AS a
    CROSS JOIN unnest($2::bigint[]) WITH ORDINALITY AS m (moment, place)
    UNION ALL
    SELECT
        s.place,
        s.moment,
        CASE WHEN coalesce(e.moment < s.moment, true) THEN h.middle ELSE s.older END,
        CASE WHEN coalesce(e.moment < s.moment, true) THEN s.first ELSE h.middle END
    FROM halves AS s
    CROSS JOIN asked AS a
    CROSS JOIN LATERAL (SELECT (s.older + s.first) / 2 AS middle) AS h
    LEFT JOIN LATERAL (
        SELECT created_at * 1000 + coalesce(millisecond, 0) AS moment
        FROM streamld.event
        WHERE stream_id = a.id AND sequence = h.middle
    ) AS e ON true
    WHERE s.first - s.older > 1
)
SELECT s.epoch, s.head, s.horizon, s.is_closed, s.floor, s.purged_through, s.has_trimmed_snapshot, s.close_reason, h.first
FROM asked AS s
LEFT JOIN halves AS h ON h.first - h.older = 1
ORDER BY h.place;
