-- The public views.

CREATE VIEW streamld.stream (id, name, epoch, head, horizon, created_at, last_event_at) AS
SELECT i.id, i.name, i.epoch, h.head, h.horizon, i.created_at, h.last_event_at
FROM streamld.stream_identity AS i
CROSS JOIN LATERAL (
    SELECT t.head, t.horizon, t.last_event_at
    FROM streamld.stream_head AS t
    WHERE t.stream_id = i.id
    ORDER BY t.generation DESC
    LIMIT 1
) AS h;

CREATE VIEW streamld.events (stream, sequence, key, payload, payload_text, content_type, is_snapshot, created_at) AS
SELECT
    s.name, e.sequence, e.key, e.payload,
    CASE
        WHEN e.attributes IS NULL AND (e.content_type IS NULL OR e.content_type LIKE '%+json')
            THEN convert_from(e.payload, 'UTF8')
        WHEN e.content_type IS NULL OR e.content_type LIKE ANY (ARRAY['text/%', '%+json'])
            THEN streamld.text_of(e.payload)
    END,
    coalesce(e.content_type, 'application/json'), e.is_snapshot, e.created_at
FROM streamld.stream AS s
JOIN streamld.event AS e ON e.stream_id = s.id AND e.sequence > s.horizon AND e.sequence <= s.head;

CREATE VIEW streamld.retention AS
SELECT
    CASE WHEN NOT is_prefix THEN name END AS stream,
    CASE WHEN is_prefix THEN name END AS prefix,
    count, age, bytes, expire_after, expire_at, guard_consumers, keep_latest, keep_from_snapshot, tombstone_age,
    close_after
FROM streamld.retention_rule;

CREATE VIEW streamld.schemas AS
SELECT
    CASE WHEN NOT is_prefix THEN name END AS stream,
    CASE WHEN is_prefix THEN name END AS prefix,
    schema,
    CASE WHEN is_enforced THEN 'enforce' ELSE 'count' END AS mode
FROM streamld.schema_rule;
