-- The newest deletion of each name, with its number among the changes and its position in the journal. The row stays
-- when the stream is made again.
CREATE TABLE IF NOT EXISTS streamld_deleted (
    name TEXT PRIMARY KEY NOT NULL COLLATE BINARY,
    head INTEGER NOT NULL,
    changed INTEGER NOT NULL,
    position INTEGER NOT NULL
) WITHOUT ROWID;

-- Serves the watcher: which streams were deleted since?
CREATE INDEX IF NOT EXISTS streamld_deleted_changed ON streamld_deleted (changed);

-- The ids that deleted streams had. is_swept = 1: no row belongs to it any more, so another stream may have it.
CREATE TABLE IF NOT EXISTS streamld_spare_id (
    is_swept INTEGER NOT NULL,
    id INTEGER NOT NULL,
    PRIMARY KEY (is_swept, id)
) WITHOUT ROWID;

-- 'changed': streamld_stream.changed of the last deletion or restore, for the case that no stream is left to hold it.
-- 'deleted_at': the second of the last deletion.
INSERT OR IGNORE INTO streamld_meta (key, value)
VALUES ('changed', (SELECT coalesce(max(changed), 0) FROM streamld_deleted)), ('deleted_at', 0);

-- The id for a new stream; above 8388607 where there is none.
DROP VIEW IF EXISTS streamld_next_id;

CREATE VIEW streamld_next_id (id) AS
SELECT coalesce(
    (SELECT min(id) FROM streamld_spare_id WHERE is_swept = 1),
    1 + max(
        coalesce((SELECT max(id) FROM streamld_stream), 0),
        coalesce((SELECT max(id) FROM streamld_spare_id WHERE is_swept = 0), 0)));

-- A stream is gone at once, and a gateway deletes its rows later. Where there is none, nothing happens:
--   INSERT INTO streamld_delete (stream) VALUES ('job-7');
DROP VIEW IF EXISTS streamld_delete;

CREATE VIEW streamld_delete (stream, head) AS
SELECT d.name, d.head
FROM streamld_deleted AS d
WHERE NOT EXISTS (SELECT 1 FROM streamld_stream AS s WHERE s.name = d.name);

CREATE TRIGGER streamld_delete_insert INSTEAD OF INSERT ON streamld_delete
WHEN EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream)
BEGIN
    UPDATE streamld_meta
    SET value = 1 + (SELECT max(changed) FROM streamld_stream)
    WHERE key = 'changed';

    UPDATE streamld_meta
    SET value = CAST(strftime('%s', 'now') AS INTEGER)
    WHERE key = 'deleted_at';

    INSERT INTO streamld_journal (stream, previous, head, kind)
    SELECT name, head, head, 2
    FROM streamld_stream
    WHERE name = NEW.stream;

    DELETE FROM streamld_deleted
    WHERE name = NEW.stream;

    INSERT INTO streamld_deleted (name, head, changed, position)
    SELECT name, head, 1 + (SELECT max(changed) FROM streamld_stream), (SELECT max(position) FROM streamld_journal)
    FROM streamld_stream
    WHERE name = NEW.stream;

    INSERT INTO streamld_spare_id (is_swept, id)
    SELECT 0, id
    FROM streamld_stream
    WHERE name = NEW.stream;

    DELETE FROM streamld_rule
    WHERE is_prefix = 0 AND name = NEW.stream;

    DELETE FROM streamld_stream
    WHERE name = NEW.stream;

    -- Every publisher counts on from max(changed), so another stream holds the deletion's number.
    UPDATE streamld_stream
    SET changed = (SELECT changed FROM streamld_deleted WHERE name = NEW.stream)
    WHERE id = (SELECT id FROM streamld_stream ORDER BY changed DESC LIMIT 1);
END;

-- Whoever makes a stream: its numbers go on, and so do those of the changes. Gateways that know no deletions let SQLite
-- choose the id, which may still have rows; they ask for the stream by its name afterwards.
DROP TRIGGER IF EXISTS streamld_stream_made;

CREATE TRIGGER streamld_stream_made AFTER INSERT ON streamld_stream
WHEN (SELECT CAST(value AS INTEGER) FROM streamld_meta WHERE key = 'changed') > 0
BEGIN
    UPDATE streamld_stream
    SET (head, horizon) = (SELECT head, head FROM streamld_deleted WHERE name = NEW.name)
    WHERE id = NEW.id AND head < (SELECT head FROM streamld_deleted WHERE name = NEW.name);

    UPDATE streamld_stream
    SET changed = (SELECT value FROM streamld_meta WHERE key = 'changed')
    WHERE id = NEW.id
        AND (SELECT max(changed) FROM streamld_stream)
            < (SELECT CAST(value AS INTEGER) FROM streamld_meta WHERE key = 'changed');

    UPDATE streamld_stream
    SET id = (SELECT id FROM streamld_next_id)
    WHERE id = NEW.id AND EXISTS (SELECT 1 FROM streamld_spare_id WHERE is_swept = 0 AND id = NEW.id);

    DELETE FROM streamld_spare_id
    WHERE is_swept = 1 AND id = (SELECT id FROM streamld_stream WHERE name = NEW.name);
END;

-- Gateways that name the horizon when they publish (see 0004) store the publish that makes a stream from number 1 on,
-- whatever its head. Those rows move behind the old head, by way of negative ids, since the two ranges may overlap.
DROP TRIGGER IF EXISTS streamld_stream_renumber;

CREATE TRIGGER streamld_stream_renumber AFTER UPDATE OF horizon ON streamld_stream
WHEN OLD.last_event_at IS NULL AND OLD.head > 0 AND NEW.head > OLD.head
    AND EXISTS (SELECT 1 FROM streamld_event WHERE id = (NEW.id << 40) + 1)
BEGIN
    UPDATE streamld_event
    SET id = -id
    WHERE id > NEW.id << 40 AND id <= (
        SELECT min(e.id)
        FROM streamld_event AS e
        WHERE e.id > NEW.id << 40 AND NOT EXISTS (SELECT 1 FROM streamld_event AS n WHERE n.id = e.id + 1));

    UPDATE streamld_event
    SET id = OLD.head - id
    WHERE id < 0;
END;

-- A program that knows no deletions renews the epochs (store/sqlite/epochs.hpp); one that does has raised 'changed'
-- before. Right behind a deletion it has only missed the newest publish, and the epochs stay. Otherwise the store was
-- put back, and the journal needs a new epoch as well.
DROP TRIGGER IF EXISTS streamld_stream_renewed;

CREATE TRIGGER streamld_stream_renewed BEFORE UPDATE OF epoch ON streamld_stream
WHEN NEW.epoch <> OLD.epoch
    AND NEW.changed & 4294967295 = 0
    AND NEW.changed > (SELECT CAST(value AS INTEGER) FROM streamld_meta WHERE key = 'changed')
BEGIN
    SELECT RAISE(IGNORE)
    FROM streamld_meta
    WHERE key = 'deleted_at' AND strftime('%s', 'now') - value BETWEEN 0 AND 3;

    UPDATE streamld_meta
    SET value = CASE key WHEN 'changed' THEN NEW.changed ELSE lower(hex(randomblob(8))) END
    WHERE key IN ('changed', 'journal_epoch');
END;
