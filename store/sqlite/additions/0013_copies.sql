-- Streams that a mirror has copied: see store/copy_marks.hpp.

-- The first local write promotes a copy. It gets a new epoch, because upstream may have used the next numbers for other
-- events. Inserting the id of any other stream has no effect. This view is internal.
DROP VIEW IF EXISTS streamld_promote;

CREATE VIEW streamld_promote (id) AS
SELECT stream
FROM streamld_attribute
WHERE name = 'streamld.mirrored';

CREATE TRIGGER streamld_promote_insert INSTEAD OF INSERT ON streamld_promote
WHEN EXISTS (SELECT 1 FROM streamld_attribute WHERE stream = NEW.id AND name = 'streamld.mirrored')
BEGIN
    DELETE FROM streamld_attribute
    WHERE stream = NEW.id AND name = 'streamld.previous_epoch';

    UPDATE streamld_attribute
    SET name = 'streamld.previous_epoch', value = (SELECT epoch FROM streamld_stream WHERE id = NEW.id)
    WHERE stream = NEW.id AND name = 'streamld.mirrored';

    UPDATE streamld_stream
    SET epoch = '000000' || lower(hex(randomblob(5)))
    WHERE id = NEW.id;
END;

-- Runs before or after streamld_publish_insert. A refused statement undoes both.
DROP TRIGGER IF EXISTS streamld_publish_promote;

CREATE TRIGGER streamld_publish_promote INSTEAD OF INSERT ON streamld_publish
BEGIN
    INSERT INTO streamld_promote (id)
    VALUES ((SELECT id FROM streamld_stream WHERE name = NEW.stream));
END;

-- The trigger of 0009, which now promotes a copy that is still open.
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

    INSERT INTO streamld_promote (id)
    SELECT id
    FROM streamld_stream
    WHERE name = NEW.stream
        AND typeof(created_at) = 'integer';

    UPDATE streamld_stream
    SET changed = 1 + (SELECT max(changed) FROM streamld_stream),
        created_at = created_at + 0.5
    WHERE name = NEW.stream
        AND typeof(created_at) = 'integer';
END;

-- A mirror needs the epoch of a deleted copy to tell whether upstream still has the same stream or has been restored.
DROP TRIGGER IF EXISTS streamld_copy_deleted;

CREATE TRIGGER streamld_copy_deleted AFTER DELETE ON streamld_stream
WHEN EXISTS (SELECT 1 FROM streamld_attribute WHERE stream = OLD.id AND name = 'streamld.mirrored')
BEGIN
    DELETE FROM streamld_meta
    WHERE key = 'deleted_copy:' || OLD.name;

    INSERT INTO streamld_meta (key, value)
    VALUES ('deleted_copy:' || OLD.name, OLD.epoch);
END;
