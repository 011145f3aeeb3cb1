-- Returns the events of the stream $1 after $2 up to $3, or nothing if they have $4 bytes or more. It costs much less than
-- read_pages() for many small events. It also returns trimmed events that the sweeper has not deleted yet.
PREPARE read_range (text, bigint, bigint, bigint) AS
SELECT sequence, created_at, millisecond, is_snapshot, is_validated, content_type, key, payload, attributes, has_json_wrapper
FROM streamld.event
WHERE stream_id = (SELECT id FROM streamld.stream_identity WHERE name = $1) AND sequence > $2 AND sequence <= $3
    AND $4 > (
        SELECT sum(octet_length(payload) + coalesce(octet_length(attributes), 0))
        FROM streamld.event
        WHERE stream_id = (SELECT id FROM streamld.stream_identity WHERE name = $1) AND sequence > $2 AND sequence <= $3)
ORDER BY sequence;
