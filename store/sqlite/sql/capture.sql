-- The objects that all captures share. They are not part of the storage format: `streamld capture` creates them.
-- A view that selects only NULL is a procedure, which an INSERT calls.

--   name         the prefix of the names of the capture's triggers
--   selection    the value of --columns
--   definition   the table's definition at the time of the load
--   deletion     the journal position of the stream's last deletion before the load
CREATE TABLE IF NOT EXISTS streamld_capture (
    stream TEXT PRIMARY KEY NOT NULL,
    name TEXT NOT NULL,
    table_name TEXT NOT NULL,
    selection TEXT NOT NULL,
    definition TEXT,
    deletion INTEGER
) WITHOUT ROWID;

CREATE TABLE IF NOT EXISTS streamld_capture_failure (
    stream TEXT NOT NULL,
    problem TEXT NOT NULL,
    changes INTEGER NOT NULL,
    last_key TEXT,
    PRIMARY KEY (stream, problem)
) WITHOUT ROWID;

-- The current state of each capture. The table is found through a trigger, because it may have been renamed.
DROP VIEW IF EXISTS streamld_capture_state;
CREATE VIEW streamld_capture_state (stream, selection, table_name, has_triggers, definition, deletion) AS
SELECT
    c.stream,
    c.selection,
    coalesce(t.tbl_name, c.table_name),
    (SELECT count(*) = 3 FROM sqlite_master WHERE name IN (c.name || '_insert', c.name || '_update', c.name || '_delete')),
    (SELECT group_concat(sql, ';') FROM (
        SELECT sql
        FROM sqlite_master
        WHERE tbl_name = t.tbl_name AND (type = 'table' OR sql GLOB 'CREATE UNIQUE *')
        ORDER BY name)),
    (SELECT position FROM streamld_deleted WHERE name = c.stream)
FROM streamld_capture AS c
LEFT JOIN sqlite_master AS t ON t.name = c.name || '_insert';

DROP VIEW IF EXISTS streamld_capture_problems;
CREATE VIEW streamld_capture_problems (stream, problem, changes, last_key) AS
SELECT stream, problem, changes, last_key
FROM streamld_capture_failure
UNION ALL
SELECT stream, problem, 0, NULL
FROM (
    SELECT stream, CASE
        WHEN NOT s.has_triggers THEN 'triggers-missing'
        WHEN s.deletion IS NOT c.deletion THEN 'stream-deleted'
        WHEN s.definition IS NOT c.definition THEN 'table-altered'
    END AS problem
    FROM streamld_capture AS c
    JOIN streamld_capture_state AS s USING (stream))
WHERE problem IS NOT NULL;

-- Publishes a valid event, unless it equals the newest event of its key. The payload 'null' is a tombstone.
DROP VIEW IF EXISTS streamld_capture_publish;
CREATE VIEW streamld_capture_publish (stream, key, payload) AS SELECT NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_publish_insert INSTEAD OF INSERT ON streamld_capture_publish
WHEN NEW.stream IS NOT NULL AND NOT EXISTS (
    SELECT 1
    FROM streamld_stream AS s
    WHERE s.name = NEW.stream AND s.staged_count = 0 AND (
        SELECT e.payload = NEW.payload
            AND e.content_type IS iif(NEW.payload = 'null', 'application/vnd.streamld.tombstone+json', NULL)
            AND e.id > (s.id << 40) + coalesce(s.kept_after, s.horizon)
        FROM streamld_event AS e
        WHERE e.id >> 40 = +s.id AND e.key = NEW.key
        ORDER BY e.id DESC
        LIMIT 1))
BEGIN
    INSERT INTO streamld_publish (stream, key, payload, content_type)
    VALUES (NEW.stream, NEW.key, NEW.payload, iif(NEW.payload = 'null', 'application/vnd.streamld.tombstone+json', NULL));
END;

-- Records a change that cannot be published. If only its payload is at fault, a tombstone removes the outdated row.
DROP VIEW IF EXISTS streamld_capture_check;
CREATE VIEW streamld_capture_check (stream, key, payload, problem) AS SELECT NULL, NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_check_insert INSTEAD OF INSERT ON streamld_capture_check
BEGIN
    INSERT INTO streamld_capture_failure (stream, problem, changes, last_key)
    SELECT NEW.stream, coalesce(NEW.problem, 'row-too-large'), 1, substr(NEW.key, 1, 512)
    WHERE NEW.problem IS NOT NULL OR length(CAST(NEW.payload AS BLOB)) > 16777216
    ON CONFLICT (stream, problem) DO UPDATE SET changes = changes + 1, last_key = excluded.last_key;

    INSERT INTO streamld_capture_publish
    VALUES (
        iif(NEW.problem IN ('stream-closed', 'invalid-key'), NULL, NEW.stream),
        NEW.key,
        iif(NEW.problem IS NOT NULL OR length(CAST(NEW.payload AS BLOB)) > 16777216, 'null', NEW.payload));
END;

-- The triggers of a captured table call this procedure. It does nothing if `stream` is NULL. `payload` is NULL for a
-- deleted row, empty for a row that is too large to encode, and otherwise JSON with unescaped control characters.
-- A trigger cannot catch an error, so this must detect everything that streamld_publish would reject.
DROP VIEW IF EXISTS streamld_capture_change;
CREATE VIEW streamld_capture_change (stream, key, payload) AS SELECT NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_change_insert INSTEAD OF INSERT ON streamld_capture_change
WHEN NEW.stream IS NOT NULL
BEGIN
    INSERT INTO streamld_capture_check
    VALUES (
        NEW.stream,
        NEW.key,
        CASE
            WHEN NEW.payload IS NULL THEN 'null'
            WHEN NEW.payload NOT GLOB '*[' || char(1, 45, 31) || ']*' THEN NEW.payload
            ELSE (
                WITH RECURSIVE escaped (code, json) AS (
                    SELECT 1, replace(replace(replace(NEW.payload, char(9), '\t'), char(10), '\n'), char(13), '\r')
                    UNION ALL
                    SELECT code + 1, replace(json, char(code), printf('\u%04x', code))
                    FROM escaped
                    WHERE code < 32 AND json GLOB '*[' || char(1, 45, 31) || ']*')
                SELECT json FROM escaped ORDER BY code DESC LIMIT 1)
        END,
        CASE
            WHEN (SELECT is_closed FROM streamld_stream WHERE name = NEW.stream) THEN 'stream-closed'
            WHEN NEW.key IS NULL
                OR length(CAST(NEW.key AS BLOB)) NOT BETWEEN 1 AND 512
                OR instr(CAST(NEW.key AS BLOB), x'00') > 0
                OR (NEW.key GLOB '*[^ -~]*' AND EXISTS (
                    SELECT 1
                    FROM (SELECT substr(NEW.key, n, 1) AS c FROM streamld_position WHERE n <= length(NEW.key))
                    WHERE unicode(c) < 32
                        OR unicode(c) BETWEEN 127 AND 159
                        OR CAST(c AS BLOB) NOT IN (CAST(char(unicode(c)) AS BLOB), x'EFBFBE', x'EFBFBF')))
                THEN 'invalid-key'
            WHEN NEW.payload = '' THEN 'row-too-large'
            WHEN instr(CAST(NEW.payload AS BLOB), x'00') > 0 THEN 'invalid-value'
        END);
END;
