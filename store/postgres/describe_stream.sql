-- Returns the stream $1 and its own rule, with one row for each of the attributes $2, and at least one row.
PREPARE describe_stream (text, text[]) AS
SELECT
    s.epoch, s.head, s.horizon, s.is_closed, s.floor, s.purged_through, s.has_trimmed_snapshot, s.close_reason,
    s.created_at, s.last_event_at,
    a.name, a.value,
    r.is_prefix, r.name, r.count, r.age, r.bytes, r.expire_after, r.expire_at, r.guard_consumers,
    r.keep_latest, r.keep_from_snapshot, r.tombstone_age, r.close_after
FROM (SELECT) AS always
LEFT JOIN (
    SELECT *
    FROM streamld.stream_identity AS i
    CROSS JOIN LATERAL (SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1) AS h
    WHERE name = $1 LIMIT 1
) AS s ON true
LEFT JOIN LATERAL (
    SELECT name, value
    FROM streamld.attribute
    WHERE stream_id = s.id AND name = ANY ($2)
) AS a ON true
LEFT JOIN streamld.retention_rule AS r ON NOT r.is_prefix AND r.name = $1;
