-- The keys of one stream stand together, so that a reader can skip from key to key. Serves that, and reads of one key.
-- It takes the place of the index over the key alone, since a second one would cost each publish a page. Gateways that
-- do not know it find a key's events by reading through the stream.
DROP INDEX IF EXISTS streamld_event_key;

CREATE INDEX streamld_event_key ON streamld_event (id >> 40, key) WHERE key IS NOT NULL;

-- The newest event of each key, tombstones too:
--   SELECT key, payload FROM streamld_latest WHERE stream = 'prices' AND NOT deleted;
DROP VIEW IF EXISTS streamld_latest;

CREATE VIEW streamld_latest (stream, sequence, key, payload, content_type, is_snapshot, created_at, deleted) AS
SELECT
    s.name,
    e.id - (s.id << 40),
    e.key,
    e.payload,
    coalesce(e.content_type, 'application/json'),
    e.is_snapshot,
    e.created_at,
    e.content_type IS 'application/vnd.streamld.tombstone+json'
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
    FROM keys);
