-- The procedures that publish a captured row. A view that selects only NULL is a procedure, which an INSERT calls.
--
-- SQLite compiles all of them into every statement that writes to a captured table, so they bypass streamld_publish.
-- They call procedures with VALUES, because SELECT opens a temporary table for each row. With CASE, Django would split a
-- trigger in two.

-- Appends a valid event, unless it equals the newest event of its key.
DROP VIEW IF EXISTS streamld_capture_append;
CREATE VIEW streamld_capture_append (stream, key, payload, content_type) AS SELECT NULL, NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_append_insert INSTEAD OF INSERT ON streamld_capture_append
WHEN (
    SELECT 1 IS NOT (
        SELECT e.payload = NEW.payload AND e.content_type IS NEW.content_type
            AND e.id > (s.id << 40) + coalesce(s.kept_after, s.horizon)
        FROM streamld_event AS e
        WHERE e.id >> 40 = +s.id AND e.key = NEW.key
        ORDER BY e.id DESC
        LIMIT 1)
    FROM streamld_stream AS s
    WHERE s.id = NEW.stream)
BEGIN
    INSERT INTO streamld_journal (stream, previous, head, kind, previous_position)
    SELECT name, head, head + 1, 0, last_position FROM streamld_stream WHERE id = NEW.stream;

    UPDATE streamld_stream
    SET head = head + 1,
        change_number = (SELECT number FROM streamld_next_change),
        last_published_at = unixepoch(),
        last_position = last_insert_rowid()
    WHERE id = NEW.stream;

    INSERT INTO streamld_event (id, created_at, millisecond, is_validated, content_type, key, payload)
    VALUES (
        (SELECT (id << 40) + head FROM streamld_stream WHERE id = NEW.stream),
        unixepoch(), substr(strftime('%f', 'now'), 4), 0, NEW.content_type, NEW.key, NEW.payload);
END;

-- Records a change that cannot be published. If only its payload is at fault, a tombstone removes the outdated row.
DROP VIEW IF EXISTS streamld_capture_route;
CREATE VIEW streamld_capture_route (stream, key, payload, problem) AS SELECT NULL, NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_route_insert INSTEAD OF INSERT ON streamld_capture_route
BEGIN
    INSERT INTO streamld_capture_failure
    SELECT NEW.stream, coalesce(NEW.problem, 'row-too-large'), 1, substr(NEW.key, 1, 512)
    WHERE NEW.problem IS NOT NULL OR length(CAST(NEW.payload AS BLOB)) > 16777216
    ON CONFLICT DO UPDATE SET changes = changes + 1, last_key = excluded.last_key;

    INSERT INTO streamld_capture_append
    VALUES (
        iif(NEW.problem <> 'invalid-value', NULL, (SELECT id FROM streamld_stream WHERE name = NEW.stream)),
        NEW.key,
        iif(changes() OR NEW.payload IS NULL, 'null', NEW.payload),
        iif(changes() OR NEW.payload IS NULL, 'application/vnd.streamld.tombstone+json', NULL));
END;

-- Recreates a deleted stream, as streamld_create does, but without the checks of its name.
DROP VIEW IF EXISTS streamld_capture_create;
CREATE VIEW streamld_capture_create (stream, id, head) AS SELECT NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_create_insert INSTEAD OF INSERT ON streamld_capture_create
WHEN NEW.id <= 8388607
BEGIN
    INSERT INTO streamld_stream (id, name, epoch, head, horizon, created_at)
    VALUES (NEW.id, NEW.stream, lower(hex(randomblob(8))), NEW.head, NEW.head, unixepoch());

    DELETE FROM streamld_spare_id WHERE is_swept = 1 AND id = NEW.id;
END;

-- The triggers of a table with an integer key call this procedure. `payload` is NULL for a deleted row, and otherwise
-- JSON with unescaped control characters. A trigger cannot catch an error, so this must detect every cause of one.
-- It does nothing if `stream` is NULL. The GLOB pattern matches a text that has a control character.
DROP VIEW IF EXISTS streamld_capture_row;
CREATE VIEW streamld_capture_row (stream, key, payload, problem) AS SELECT NULL, NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_row_insert INSTEAD OF INSERT ON streamld_capture_row
WHEN NEW.stream IS NOT NULL
BEGIN
    INSERT INTO streamld_capture_create
    VALUES (
        NEW.stream,
        iif(EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream), NULL, (SELECT id FROM streamld_next_id)),
        coalesce((SELECT head FROM streamld_deleted WHERE name = NEW.stream), 0));

    INSERT INTO streamld_capture_route
    VALUES (
        NEW.stream,
        NEW.key,
        iif(NEW.payload GLOB char(42, 91, 1, 45, 31, 93, 42), (
            WITH RECURSIVE escaped (code, json) AS (
                SELECT 1, replace(replace(replace(NEW.payload, char(9), '\t'), char(10), '\n'), char(13), '\r')
                UNION ALL
                SELECT code + 1, replace(json, char(code), printf('\u%04x', code)) FROM escaped WHERE code < 32)
            SELECT json FROM escaped WHERE json NOT GLOB char(42, 91, 1, 45, 31, 93, 42)), NEW.payload),
        coalesce(
            (SELECT iif(is_closed, 'stream-closed', 'changes-missed')
             FROM streamld_stream
             WHERE name = NEW.stream AND (is_closed OR staged_count OR head = 1099511627775)),
            NEW.problem,
            iif(instr(CAST(NEW.payload AS BLOB), x'00'), 'invalid-value', NULL)));
END;

-- The same for any other key.
DROP VIEW IF EXISTS streamld_capture_keyed_row;
CREATE VIEW streamld_capture_keyed_row (stream, key, payload) AS SELECT NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_keyed_row_insert INSTEAD OF INSERT ON streamld_capture_keyed_row
BEGIN
    INSERT INTO streamld_capture_row
    VALUES (NEW.stream, NEW.key, NEW.payload, iif(
        length(CAST(NEW.key AS BLOB)) BETWEEN 1 AND 512
            AND NOT instr(CAST(NEW.key AS BLOB), x'00')
            AND NOT (NEW.key GLOB '*[^ -~]*' AND EXISTS (
                SELECT 1
                FROM (SELECT substr(NEW.key, n, 1) AS c FROM streamld_position WHERE n <= length(NEW.key))
                WHERE unicode(c) < 32
                    OR unicode(c) BETWEEN 127 AND 159
                    OR CAST(c AS BLOB) NOT IN (CAST(char(unicode(c)) AS BLOB), x'EFBFBE', x'EFBFBF'))),
        NULL, 'invalid-key'));
END;
