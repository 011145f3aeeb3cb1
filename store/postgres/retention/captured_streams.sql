-- Returns the element of $2 for each stream of $1 that belongs to a capture, and whether the capture needs the stream.
-- A capture always needs its single stream, but that of a tenant only while it has rows. That is checked only where $3 is true.
PREPARE captured_streams (text[], bigint[], boolean[]) AS
SELECT u.place, CASE WHEN NOT u.has_expired THEN false WHEN c.stream_id <> 0 THEN true ELSE (
    SELECT true
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    CROSS JOIN LATERAL (
        SELECT
        FROM streamld.event
        WHERE stream_id = i.id AND sequence > h.floor AND length(key) > 0 AND content_type IS NULL
            AND NOT streamld.is_superseded(i.id, key, sequence, h.head)
        ORDER BY sequence DESC
        LIMIT 1
    ) AS current_row
    WHERE i.name = u.name
    LIMIT 1
) END
FROM unnest($1, $2, $3) AS u (name, place, has_expired)
JOIN streamld.capture AS c
    ON CASE WHEN c.stream_id <> 0 THEN c.stream = u.name ELSE starts_with(u.name, split_part(c.stream, '{', 1)) END;
