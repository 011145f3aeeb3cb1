-- The triggers of 0003 and 0004 that make streams once more, now with the id that streamld_next_id gives.
DROP TRIGGER IF EXISTS streamld_publish_insert;

-- RAISE(ABORT) and WHERE NOT EXISTS, since a client's own OR IGNORE or OR REPLACE reaches into the trigger.
-- A name or key is checked character by character only where it has one outside printable ASCII: its characters
-- must be the same when written again (else it was not UTF-8), and none may be a C1 control.
CREATE TRIGGER streamld_publish_insert INSTEAD OF INSERT ON streamld_publish
BEGIN
    SELECT RAISE(ABORT, 'streamld: the stream name must be a text of 1 to 512 bytes, not "." or ".."')
    WHERE typeof(NEW.stream) <> 'text'
        OR length(CAST(NEW.stream AS BLOB)) NOT BETWEEN 1 AND 512
        OR NEW.stream COLLATE BINARY IN ('.', '..');
    SELECT RAISE(ABORT, 'streamld: the stream name has a control character or is not UTF-8')
    WHERE instr(CAST(NEW.stream AS BLOB), x'00') > 0
        OR (NEW.stream GLOB '*[^ -~]*' AND EXISTS (
            SELECT 1
            FROM streamld_position
            WHERE n <= length(NEW.stream)
                AND (unicode(substr(NEW.stream, n, 1)) < 32
                    OR unicode(substr(NEW.stream, n, 1)) BETWEEN 127 AND 159
                    OR (CAST(char(unicode(substr(NEW.stream, n, 1))) AS BLOB)
                            <> CAST(substr(NEW.stream, n, 1) AS BLOB)
                        AND CAST(substr(NEW.stream, n, 1) AS BLOB) NOT IN (x'EFBFBE', x'EFBFBF')))));
    SELECT RAISE(ABORT, 'streamld: the key must be NULL or a text of 1 to 512 bytes')
    WHERE NEW.key IS NOT NULL
        AND (typeof(NEW.key) <> 'text' OR length(CAST(NEW.key AS BLOB)) NOT BETWEEN 1 AND 512);
    SELECT RAISE(ABORT, 'streamld: the key has a control character or is not UTF-8')
    WHERE NEW.key IS NOT NULL
        AND (instr(CAST(NEW.key AS BLOB), x'00') > 0
            OR (NEW.key GLOB '*[^ -~]*' AND EXISTS (
                SELECT 1
                FROM streamld_position
                WHERE n <= length(NEW.key)
                    AND (unicode(substr(NEW.key, n, 1)) < 32
                        OR unicode(substr(NEW.key, n, 1)) BETWEEN 127 AND 159
                        OR (CAST(char(unicode(substr(NEW.key, n, 1))) AS BLOB)
                                <> CAST(substr(NEW.key, n, 1) AS BLOB)
                            AND CAST(substr(NEW.key, n, 1) AS BLOB) NOT IN (x'EFBFBE', x'EFBFBF'))))));
    SELECT RAISE(ABORT, 'streamld: the payload must be a text or blob of 1 byte to 16 MiB')
    WHERE typeof(NEW.payload) NOT IN ('text', 'blob')
        OR length(CAST(NEW.payload AS BLOB)) NOT BETWEEN 1 AND 16777216;
    SELECT RAISE(ABORT, 'streamld: the content type must be NULL or a media type in lower case without parameters')
    WHERE NEW.content_type IS NOT NULL
        AND (typeof(NEW.content_type) <> 'text'
            OR length(CAST(NEW.content_type AS BLOB)) > 255
            OR NEW.content_type NOT GLOB '?*/?*'
            OR NEW.content_type GLOB '*/*/*'
            OR NEW.content_type GLOB '*[^-a-z0-9!#$&^_.+/]*'
            OR instr(CAST(NEW.content_type AS BLOB), x'00') > 0);
    SELECT RAISE(ABORT, 'streamld: the payload is not valid JSON')
    FROM (SELECT trim(CAST(NEW.payload AS TEXT), char(9, 10, 13, 32)) AS written LIMIT 1)
    WHERE CASE
        WHEN NOT (NEW.content_type IS NULL OR NEW.content_type = 'application/json' OR NEW.content_type GLOB '*+json')
            THEN 0
        WHEN instr(CAST(NEW.payload AS BLOB), x'00') > 0
            THEN 1
        WHEN written GLOB '{*}' OR written GLOB '[[]*[]]'
            THEN replace((SELECT value FROM json_tree(written)), ' ', '')
                IS NOT replace(replace(replace(replace(written, ' ', ''), char(9), ''), char(10), ''), char(13), '')
        WHEN written GLOB '"*"' OR written GLOB '[-0-9]*'
            THEN (SELECT type FROM json_tree(written)) IS NULL
                OR (SELECT value FROM json_tree('[' || written || ']')) IS NOT '[' || written || ']'
        ELSE written NOT IN ('true', 'false', 'null')
    END;
    SELECT RAISE(ABORT, 'streamld: the payload must be a JSON object')
    WHERE NEW.content_type = 'application/ld+json'
        AND trim(CAST(NEW.payload AS TEXT), char(9, 10, 13, 32)) NOT GLOB '{*';
    SELECT RAISE(ABORT, 'streamld: is_snapshot must be 0, 1 or NULL')
    WHERE NEW.is_snapshot IS NOT NULL AND NEW.is_snapshot NOT IN (0, 1);
    SELECT RAISE(ABORT, 'streamld: there are too many streams')
    WHERE NOT EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream)
        AND (SELECT id FROM streamld_next_id) > 8388607;

    INSERT INTO streamld_stream (id, name, epoch, created_at)
    SELECT
        (SELECT id FROM streamld_next_id),
        NEW.stream,
        lower(hex(randomblob(8))),
        CAST(strftime('%s', 'now') AS INTEGER)
    WHERE NOT EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream);

    SELECT RAISE(ABORT, 'streamld: the stream is full')
    WHERE EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream AND head >= 1099511627775);

    UPDATE streamld_stream
    SET head = head + 1,
        changed = 1 + (SELECT max(changed) FROM streamld_stream),
        last_event_at = CAST(strftime('%s', 'now') AS INTEGER)
    WHERE name = NEW.stream;

    INSERT INTO streamld_event (id, created_at, is_snapshot, is_checked, content_type, key, payload)
    SELECT
        (id << 40) + head,
        last_event_at,
        coalesce(NEW.is_snapshot, 0),
        char(1024 + CAST(substr(strftime('%f', 'now'), 4) AS INTEGER)),
        nullif(NEW.content_type, 'application/json'),
        NEW.key,
        CASE
            WHEN NEW.content_type IS NULL OR NEW.content_type = 'application/json' OR NEW.content_type GLOB '*+json'
                THEN CAST(NEW.payload AS TEXT)
            ELSE CAST(NEW.payload AS BLOB)
        END
    FROM streamld_stream
    WHERE name = NEW.stream;
END;

DROP TRIGGER IF EXISTS streamld_close_insert;

CREATE TRIGGER streamld_close_insert INSTEAD OF INSERT ON streamld_close
BEGIN
    SELECT RAISE(ABORT, 'streamld: the stream name must be a text of 1 to 512 bytes, not "." or ".."')
    WHERE typeof(NEW.stream) <> 'text'
        OR length(CAST(NEW.stream AS BLOB)) NOT BETWEEN 1 AND 512
        OR NEW.stream COLLATE BINARY IN ('.', '..');
    SELECT RAISE(ABORT, 'streamld: the stream name has a control character or is not UTF-8')
    WHERE instr(CAST(NEW.stream AS BLOB), x'00') > 0
        OR (NEW.stream GLOB '*[^ -~]*' AND EXISTS (
            SELECT 1
            FROM streamld_position
            WHERE n <= length(NEW.stream)
                AND (unicode(substr(NEW.stream, n, 1)) < 32
                    OR unicode(substr(NEW.stream, n, 1)) BETWEEN 127 AND 159
                    OR (CAST(char(unicode(substr(NEW.stream, n, 1))) AS BLOB)
                            <> CAST(substr(NEW.stream, n, 1) AS BLOB)
                        AND CAST(substr(NEW.stream, n, 1) AS BLOB) NOT IN (x'EFBFBE', x'EFBFBF')))));
    SELECT RAISE(ABORT, 'streamld: there are too many streams')
    WHERE NOT EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream)
        AND (SELECT id FROM streamld_next_id) > 8388607;

    INSERT INTO streamld_stream (id, name, epoch, created_at)
    SELECT
        (SELECT id FROM streamld_next_id),
        NEW.stream,
        lower(hex(randomblob(8))),
        CAST(strftime('%s', 'now') AS INTEGER)
    WHERE NOT EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream);

    UPDATE streamld_stream
    SET changed = 1 + (SELECT max(changed) FROM streamld_stream),
        created_at = created_at + 0.5
    WHERE name = NEW.stream
        AND typeof(created_at) = 'integer';
END;
