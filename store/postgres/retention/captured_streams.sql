-- Returns the element of $2 for each stream of $1 that a capture needs.
-- A capture always needs its single stream, but that of a tenant only while it has rows.
PREPARE captured_streams (text[], bigint[]) AS
SELECT u.place
FROM unnest($1, $2) AS u (name, place)
CROSS JOIN LATERAL (
    SELECT *
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE name = u.name LIMIT 1
) AS s
JOIN streamld.capture AS c ON CASE
    WHEN c.stream_id <> 0 THEN c.stream = s.name
    WHEN starts_with(s.name, split_part(c.stream, '{', 1)) THEN (
        SELECT true
        FROM streamld.event
        WHERE stream_id = s.id AND sequence > s.floor AND length(key) > 0 AND content_type IS NULL
            AND NOT streamld.is_superseded(s.id, key, sequence, s.head)
        ORDER BY sequence DESC
        LIMIT 1)
END;
