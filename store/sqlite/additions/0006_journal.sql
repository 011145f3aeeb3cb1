-- All streams in the order of their commits: see store/journal.hpp. Rows are added at the end and there is no index, so
-- a commit pays one page. The newest row is never deleted, so no position is given twice.
-- kind 0: the events behind `previous` up to `head`. 1: the stream's end. 2: its deletion.
CREATE TABLE IF NOT EXISTS streamld_journal (
    position INTEGER PRIMARY KEY,
    stream TEXT NOT NULL COLLATE BINARY,
    previous INTEGER NOT NULL,
    head INTEGER NOT NULL,
    kind INTEGER NOT NULL
);

INSERT OR IGNORE INTO streamld_meta (key, value)
VALUES ('journal_epoch', lower(hex(randomblob(8))));

-- Whoever publishes raises a head. A stream that is made again takes its old head without an event. This calls no
-- function: SQLite would then keep a copy of each page that a publish changes, in case the function fails.
DROP TRIGGER IF EXISTS streamld_journal_events;

CREATE TRIGGER streamld_journal_events AFTER UPDATE OF head ON streamld_stream
WHEN NEW.head > OLD.head AND NEW.last_event_at IS NOT NULL
BEGIN
    INSERT INTO streamld_journal (stream, previous, head, kind)
    VALUES (NEW.name, OLD.head, NEW.head, 0);
END;

DROP TRIGGER IF EXISTS streamld_journal_end;

CREATE TRIGGER streamld_journal_end AFTER UPDATE OF created_at ON streamld_stream
WHEN typeof(NEW.created_at) = 'real' AND typeof(OLD.created_at) = 'integer'
BEGIN
    INSERT INTO streamld_journal (stream, previous, head, kind)
    VALUES (NEW.name, NEW.head, NEW.head, 1);
END;
