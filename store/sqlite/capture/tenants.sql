-- The additional procedures for a capture with one stream per tenant; see publish.sql.

-- The failures of a tenant's stream are listed under the capture's template. A stream that still does not exist has an
-- invalid name.
DROP VIEW IF EXISTS streamld_capture_tenant_failure;
CREATE VIEW streamld_capture_tenant_failure (template, stream, key, is_invalid) AS SELECT NULL, NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_tenant_failure_insert INSTEAD OF INSERT ON streamld_capture_tenant_failure
WHEN NEW.is_invalid OR NEW.stream <> NEW.template AND NEW.stream IN (SELECT stream FROM streamld_capture_failure)
BEGIN
    INSERT INTO streamld_capture_failure
    VALUES (
        NEW.template,
        coalesce((SELECT problem FROM streamld_capture_failure WHERE stream = NEW.stream), 'invalid-stream'),
        1,
        substr(NEW.key, 1, 512))
    ON CONFLICT DO UPDATE SET changes = changes + 1, last_key = excluded.last_key;

    DELETE FROM streamld_capture_failure WHERE stream = NEW.stream;
END;

-- As streamld_capture_keyed_row, but it also checks the stream's name, and a tombstone creates no stream.
DROP VIEW IF EXISTS streamld_capture_tenant_row;
CREATE VIEW streamld_capture_tenant_row (template, stream, key, payload) AS SELECT NULL, NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_tenant_row_insert INSTEAD OF INSERT ON streamld_capture_tenant_row
WHEN NEW.stream IS NOT NULL AND (NEW.payload IS NOT NULL OR NEW.stream IN (SELECT name FROM streamld_stream))
BEGIN
    INSERT INTO streamld_capture_keyed_row
    VALUES (
        iif(length(CAST(NEW.stream AS BLOB)) > 512
            OR instr(CAST(NEW.stream AS BLOB), x'00')
            OR NEW.stream GLOB '*[^ -~]*' AND EXISTS (
                SELECT 1
                FROM (SELECT substr(NEW.stream, n, 1) AS c FROM streamld_position WHERE n <= length(NEW.stream))
                WHERE unicode(c) < 32
                    OR unicode(c) BETWEEN 127 AND 159
                    OR CAST(c AS BLOB) NOT IN (CAST(char(unicode(c)) AS BLOB), x'EFBFBE', x'EFBFBF')),
            NULL, NEW.stream),
        NEW.key,
        NEW.payload);

    INSERT INTO streamld_capture_tenant_failure
    VALUES (NEW.template, NEW.stream, NEW.key, NEW.stream NOT IN (SELECT name FROM streamld_stream));
END;

-- The same for an integer key and a stream that has existed before, which need no checks. It ignores any other stream.
DROP VIEW IF EXISTS streamld_capture_known_row;
CREATE VIEW streamld_capture_known_row (template, stream, key, payload) AS SELECT NULL, NULL, NULL, NULL;

CREATE TRIGGER streamld_capture_known_row_insert INSTEAD OF INSERT ON streamld_capture_known_row
WHEN NEW.stream IN (SELECT name FROM streamld_stream) OR NEW.stream IN (SELECT name FROM streamld_deleted)
BEGIN
    INSERT INTO streamld_capture_row VALUES (NEW.stream, NEW.key, NEW.payload, NULL);
    INSERT INTO streamld_capture_tenant_failure VALUES (NEW.template, NEW.stream, NEW.key, 0);
END;

-- A template has too many streams to inspect, so these triggers record each deletion of a stream that still has rows.
-- They fire before the stream is gone.
DROP VIEW IF EXISTS streamld_capture_deletion;
CREATE VIEW streamld_capture_deletion (stream) AS SELECT NULL;

CREATE TRIGGER streamld_capture_deletion_insert INSTEAD OF INSERT ON streamld_capture_deletion
BEGIN
    INSERT INTO streamld_capture_stale
    SELECT stream, 'stream-deleted', 0
    FROM streamld_capture
    WHERE iif(
        definition IS NULL AND instr(NEW.stream, substr(stream, 1, instr(stream, '{') - 1)) = 1,
        EXISTS (SELECT 1 FROM streamld_latest WHERE stream = NEW.stream AND NOT deleted), 0)
    ON CONFLICT DO UPDATE SET is_repairing = 0;
END;

CREATE TRIGGER IF NOT EXISTS streamld_capture_record_deletion AFTER INSERT ON streamld_deleted
BEGIN
    INSERT INTO streamld_capture_deletion VALUES (NEW.name);
END;

CREATE TRIGGER IF NOT EXISTS streamld_capture_record_redeletion AFTER UPDATE OF position ON streamld_deleted
BEGIN
    INSERT INTO streamld_capture_deletion VALUES (NEW.name);
END;
