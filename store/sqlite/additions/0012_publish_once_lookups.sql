-- The trigger of 0002 without joins. A lookup in one table by its unique key has the same plan under any statistics,
-- so a publish stays cheap after an application's ANALYZE, even while no gateway runs (see store/sqlite/statistics.hpp).
DROP TRIGGER IF EXISTS streamld_publish_once_insert;

CREATE TRIGGER streamld_publish_once_insert INSTEAD OF INSERT ON streamld_publish_once
BEGIN
    SELECT RAISE(ABORT, 'streamld: the idempotency key must be a text of 1 to 512 visible ASCII characters')
    WHERE typeof(NEW.idempotency_key) <> 'text'
        OR length(CAST(NEW.idempotency_key AS BLOB)) NOT BETWEEN 1 AND 512
        OR instr(CAST(NEW.idempotency_key AS BLOB), x'00') > 0
        OR NEW.idempotency_key GLOB '*[^!-~]*';
    SELECT RAISE(ABORT, 'streamld: this idempotency key was used for another publish')
    FROM streamld_idempotency AS i
    WHERE i.stream = (SELECT id FROM streamld_stream WHERE name = NEW.stream)
        AND i.token = NEW.idempotency_key
        AND (i.first <> i.last OR (
            SELECT CAST(e.payload AS BLOB) <> CAST(NEW.payload AS BLOB)
                OR e.key IS NOT NEW.key
                OR e.content_type IS NOT nullif(NEW.content_type, 'application/json')
                OR e.is_snapshot <> coalesce(NEW.is_snapshot, 0)
            FROM streamld_event AS e
            WHERE e.id = (i.stream << 40) + i.last));

    INSERT INTO streamld_publish (stream, key, payload, content_type, is_snapshot)
    SELECT NEW.stream, NEW.key, NEW.payload, NEW.content_type, NEW.is_snapshot
    WHERE NOT EXISTS (
        SELECT 1
        FROM streamld_idempotency
        WHERE stream = (SELECT id FROM streamld_stream WHERE name = NEW.stream) AND token = NEW.idempotency_key);

    INSERT INTO streamld_idempotency (stream, token, fingerprint, first, last, created_at)
    SELECT id, NEW.idempotency_key, x'', head, head, last_event_at
    FROM streamld_stream
    WHERE name = NEW.stream
        AND NOT EXISTS (SELECT 1 FROM streamld_idempotency WHERE stream = id AND token = NEW.idempotency_key);
END;
