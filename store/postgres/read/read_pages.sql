-- Returns the rows of read_pages() with the reason of each closed stream. The subquery around $1 hides its length from the
-- planner, which would otherwise plan every call.
PREPARE read_pages (text[], bigint[], bigint[], text[], bigint[], bigint[], bigint) AS
SELECT epoch, head, horizon, is_closed, floor, purged_through, has_trimmed_snapshot,
    CASE WHEN is_closed AND epoch = ANY (ARRAY(
        SELECT epoch
        FROM streamld.stream_identity AS i
        CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
        WHERE name = ANY ((SELECT $1)::text[]) AND close_reason IS NOT NULL)) THEN 'abandoned' END,
    sequence, created_at, millisecond, is_snapshot, is_validated, content_type, key, payload, attributes, has_json_wrapper,
    scanned
FROM streamld.read_pages($1, $2, $3, $4, $5, $6, $7);
