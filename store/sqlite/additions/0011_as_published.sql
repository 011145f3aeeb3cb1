-- The view of 0005, where a payload may be stored with attributes (store/attributed.hpp): readers get what was published.
DROP VIEW IF EXISTS streamld_latest;

CREATE VIEW streamld_latest (stream, sequence, key, payload, content_type, is_snapshot, created_at, deleted) AS
WITH stored AS (
    SELECT
        s.name, e.id - (s.id << 40) AS sequence, e.key, e.payload, e.content_type, e.is_snapshot, e.created_at,
        -- Where the body begins. NULL: it is stored as it is.
        CASE e.content_type
            WHEN 'application/vnd.streamld.attributed+json' THEN nullif(instr(e.payload, ',"data":'), 0) + 8
            WHEN 'application/vnd.streamld.attributed' THEN nullif(instr(e.payload, x'7D0A'), 0) + 2
        END AS body
    FROM streamld_stream AS s
    CROSS JOIN streamld_event AS e
    WHERE e.id IN (
        -- The plus takes the column's affinity away, with which the index would not fit.
        WITH RECURSIVE keys (key) AS (
            SELECT ''
            UNION ALL
            SELECT (SELECT min(n.key) FROM streamld_event AS n WHERE n.id >> 40 = +s.id AND n.key > keys.key)
            FROM keys
            WHERE keys.key IS NOT NULL)
        SELECT (
            SELECT max(n.id)
            FROM streamld_event AS n
            WHERE n.id >> 40 = +s.id AND n.key = keys.key AND n.id > (s.id << 40) + s.horizon)
        FROM keys)
), typed AS (
    SELECT
        name, sequence, key, payload, content_type, is_snapshot, created_at, body,
        CASE WHEN body IS NOT NULL AND CAST(substr(payload, 1, 300) AS TEXT) GLOB '{"streamldtype":"?*",*'
            THEN CAST(substr(payload, 18, instr(payload, '",') - 18) AS TEXT)
        END AS body_type
    FROM stored
)
SELECT
    name,
    sequence,
    key,
    CASE
        WHEN body_type IS NULL THEN payload
        WHEN content_type GLOB '*+json' THEN substr(payload, body, length(payload) - body)
        ELSE substr(payload, body)
    END,
    coalesce(body_type, content_type, 'application/json'),
    is_snapshot,
    created_at,
    coalesce(body_type, content_type) IS 'application/vnd.streamld.tombstone+json'
FROM typed;
