-- Returns the size of each event in these ranges, without fetching its payload.
-- The numbers are the lengths of the punctuation in the two wrappers of store/common/attributed.hpp.
PREPARE payload_sizes (text[], bigint[], bigint[]) AS
SELECT u.place - 1, e.size
FROM unnest($1, $2, $3) WITH ORDINALITY AS u (name, after, through, place)
CROSS JOIN LATERAL (SELECT * FROM streamld.stream WHERE name = u.name LIMIT 1) AS s
CROSS JOIN LATERAL (
    SELECT sequence, octet_length(payload) + coalesce(
        octet_length(attributes) + octet_length(coalesce(content_type, 'application/json'))
            + CASE WHEN has_json_wrapper THEN 28 ELSE 21 END, 0) AS size
    FROM streamld.event
    WHERE stream_id = s.id AND sequence > greatest(u.after, s.horizon) AND sequence <= least(u.through, s.head)
    OFFSET 0
) AS e
ORDER BY e.sequence;
