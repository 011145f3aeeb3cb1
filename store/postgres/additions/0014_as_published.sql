-- The view of 0001, where a payload may be stored with attributes (store/attributed.hpp): readers get what was published.
-- It calls no new function of ours, since each reader would need the right to that.
CREATE OR REPLACE VIEW streamld.events (
    stream, sequence, key, payload, payload_text, content_type, is_snapshot, created_at
) AS
SELECT
    s.name,
    e.sequence,
    e.key,
    published.payload,
    CASE
        WHEN e.content_type IS NULL OR e.content_type LIKE '%+json'
            THEN convert_from(published.payload, 'UTF8')
        WHEN published.content_type LIKE ANY (ARRAY['text/%', 'application/json', '%+json'])
            THEN streamld.text_of(published.payload)
    END,
    published.content_type COLLATE "default",
    e.is_snapshot,
    e.created_at
FROM streamld.stream AS s
JOIN streamld.event AS e
    ON e.stream_id = s.id AND e.sequence > s.horizon AND e.sequence <= s.head
-- Where the body begins, and how many bytes follow it. NULL: it is stored as it is.
CROSS JOIN LATERAL (
    SELECT
        CASE e.content_type
            WHEN 'application/vnd.streamld.attributed+json' THEN nullif(position(',"data":'::bytea IN e.payload), 0) + 8
            WHEN 'application/vnd.streamld.attributed' THEN nullif(position(E'}\n'::bytea IN e.payload), 0) + 2
        END AS first,
        (e.content_type LIKE '%+json')::int AS rest
) AS body
CROSS JOIN LATERAL (
    SELECT CASE WHEN body.first <= length(e.payload) - body.rest THEN
        substring(encode(substr(e.payload, 1, 300), 'escape') FROM '^[{]"streamldtype":"([^"]+)",')
    END AS content_type
) AS inside
CROSS JOIN LATERAL (
    SELECT
        coalesce(inside.content_type, e.content_type, 'application/json') AS content_type,
        CASE
            WHEN inside.content_type IS NULL THEN e.payload
            ELSE substr(e.payload, body.first, length(e.payload) - body.rest - body.first + 1)
        END AS payload
) AS published;
