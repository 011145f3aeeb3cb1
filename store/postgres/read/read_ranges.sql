-- Returns the events of each stream in $1 after $2 up to $3, or nothing if they have $4 bytes or more together. It costs
-- much less than read_pages() for many small events. It also returns trimmed events that the sweeper has not deleted yet.
-- The subquery around $1 hides its length from the planner. The lateral join preserves the order of the ranges.
-- A single range is faster without that join, and without the range's number in each row.
PREPARE read_ranges (text[], bigint[], bigint[], bigint) AS
WITH ranges AS MATERIALIZED (
    SELECT number::int, after, through, (SELECT id FROM streamld.stream_identity WHERE name = u.name) AS id
    FROM unnest((SELECT $1), $2, $3) WITH ORDINALITY AS u (name, after, through, number)
), size AS (
    SELECT sum((
        SELECT sum(octet_length(payload) + coalesce(octet_length(attributes), 0))
        FROM streamld.event
        WHERE stream_id = id AND sequence > after AND sequence <= through))
    FROM ranges
)
\if :is_single
SELECT sequence, created_at, millisecond, is_snapshot, is_validated, content_type, key, payload, attributes, has_json_wrapper
FROM streamld.event
WHERE $4 > (TABLE size) AND stream_id = (SELECT id FROM ranges) AND sequence > $2[1] AND sequence <= $3[1]
ORDER BY sequence;
\else
SELECT e.*, r.number
FROM ranges AS r
CROSS JOIN LATERAL (
    SELECT sequence, created_at, millisecond, is_snapshot, is_validated, content_type, key, payload, attributes, has_json_wrapper
    FROM streamld.event
    WHERE stream_id = r.id AND sequence > r.after AND sequence <= r.through
    ORDER BY sequence
    OFFSET 0
) AS e
WHERE $4 > (TABLE size);
\endif
