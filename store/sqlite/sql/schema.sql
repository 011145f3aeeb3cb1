-- Storage format 2. docs/reference/sql.md lists the public objects, and all others are internal.
--
-- The triggers use RAISE(ABORT) and WHERE NOT EXISTS instead of constraints, because a client's OR IGNORE or OR REPLACE
-- also applies inside a trigger. An internal view that selects only NULL is a procedure, which an INSERT calls.

-- ---------------------------------------------------------------- tables

-- A format 1 gateway writes the key 'probe' to test its readiness. The check makes that test fail.
CREATE TABLE streamld_meta (
    key TEXT PRIMARY KEY NOT NULL CHECK (key <> 'probe'),
    value
) WITHOUT ROWID;

-- store/cursor_verdict.hpp explains the bounds. kept_after is NULL unless the stream is compacted.
--   change_number       rises across all streams with every transaction that publishes
--   last_position       the stream's newest row in streamld_journal, or 0
--   staged_count        how many of the newest events are in streamld_staged_event; none of them is trimmed
--   last_staged         the slot of the newest staged event, or 0
--   compacted_through   the sweeper has deleted all events that were superseded up to here
--   close_reason        'abandoned' or NULL
--   close_at            unused
CREATE TABLE streamld_stream (
    id INTEGER PRIMARY KEY CHECK (id BETWEEN 1 AND 8388607),
    name TEXT NOT NULL UNIQUE COLLATE BINARY,
    epoch TEXT NOT NULL,
    head INTEGER NOT NULL DEFAULT 0 CHECK (head BETWEEN 0 AND 1099511627775),
    horizon INTEGER NOT NULL DEFAULT 0 CHECK (horizon BETWEEN 0 AND head),
    change_number INTEGER NOT NULL DEFAULT 0,
    created_at INTEGER NOT NULL,
    last_published_at INTEGER,
    last_position INTEGER NOT NULL DEFAULT 0,
    staged_count INTEGER NOT NULL DEFAULT 0,
    last_staged INTEGER NOT NULL DEFAULT 0,
    is_closed INTEGER NOT NULL DEFAULT 0,
    kept_after INTEGER,
    purged_through INTEGER NOT NULL DEFAULT 0,
    compacted_through INTEGER NOT NULL DEFAULT 0,
    has_trimmed_snapshot INTEGER NOT NULL DEFAULT 0,
    close_reason TEXT,
    close_at INTEGER
);

-- Finds the streams that other programs have changed, and the highest change number.
CREATE INDEX streamld_stream_changed ON streamld_stream (change_number);

-- Finds the streams that may have rows left to delete, at startup.
CREATE INDEX streamld_stream_trimmed ON streamld_stream (id) WHERE horizon > 0;

--   id             stream id * 2^40 + sequence number, so that the events of a stream are adjacent
--   is_validated   0 if the event came from plain SQL, which cannot check the depth and encoding of JSON
--   content_type   NULL for application/json
--   attributes     CloudEvents attributes, as the members of a JSON object without its braces
--   payload        TEXT for JSON and BLOB for anything else
CREATE TABLE streamld_event (
    id INTEGER PRIMARY KEY,
    created_at INTEGER NOT NULL,
    millisecond INTEGER NOT NULL DEFAULT 0,
    is_snapshot INTEGER NOT NULL DEFAULT 0,
    is_validated INTEGER NOT NULL DEFAULT 1,
    content_type TEXT,
    key TEXT,
    attributes TEXT,
    payload NOT NULL
);

-- Finds the events of one key, and lets a reader skip from key to key.
CREATE INDEX streamld_event_key ON streamld_event (id >> 40, key) WHERE key IS NOT NULL;

-- Finds the newest snapshot.
CREATE INDEX streamld_event_snapshot ON streamld_event (is_snapshot) WHERE is_snapshot = 1;

-- Finds the tombstones to purge.
CREATE INDEX streamld_event_tombstone ON streamld_event (id >> 40)
WHERE content_type = 'application/vnd.streamld.tombstone+json';

-- Recent events in commit order; see store/sqlite/staging.hpp. A row counts only if it can be reached from its stream's
-- last_staged through previous_slot. The last event of a publish holds the publish's idempotency key.
CREATE TABLE streamld_staged_event (
    slot INTEGER PRIMARY KEY,
    previous_slot INTEGER NOT NULL CHECK (previous_slot < slot),
    id INTEGER NOT NULL,
    created_at INTEGER NOT NULL,
    millisecond INTEGER NOT NULL,
    is_snapshot INTEGER NOT NULL,
    token TEXT,
    fingerprint BLOB,
    first INTEGER,
    content_type TEXT,
    key TEXT,
    attributes TEXT,
    payload NOT NULL
);

CREATE TABLE streamld_consumer (
    stream INTEGER NOT NULL,
    name TEXT NOT NULL COLLATE BINARY,
    saved INTEGER NOT NULL,
    PRIMARY KEY (stream, name)
) WITHOUT ROWID;

-- token is the idempotency key. Plain SQL cannot compute a fingerprint, and leaves it empty.
CREATE TABLE streamld_idempotency (
    stream INTEGER NOT NULL,
    token TEXT NOT NULL COLLATE BINARY,
    fingerprint BLOB NOT NULL,
    first INTEGER NOT NULL,
    last INTEGER NOT NULL,
    created_at INTEGER NOT NULL,
    PRIMARY KEY (stream, token)
) WITHOUT ROWID;

-- Finds the idempotency keys of trimmed events.
CREATE INDEX streamld_idempotency_last ON streamld_idempotency (stream, last);

-- See store/backend/journal.hpp. kind is 0 for the events after `previous` through `head`, 1 for a close, and 2 for a deletion.
-- previous_position links the rows of a stream. The newest row is never deleted, so no position is used twice.
CREATE TABLE streamld_journal (
    position INTEGER PRIMARY KEY,
    stream TEXT NOT NULL COLLATE BINARY,
    previous INTEGER NOT NULL,
    head INTEGER NOT NULL,
    kind INTEGER NOT NULL,
    previous_position INTEGER NOT NULL DEFAULT 0
);

-- Entry points into the linked rows of a stream, one for every 128 events. A full index would cost each commit one page
-- per stream.
CREATE INDEX streamld_journal_stream ON streamld_journal (stream) WHERE previous >> 7 < head >> 7;

-- The newest deletion of each name. The row stays if the stream is recreated.
CREATE TABLE streamld_deleted (
    name TEXT PRIMARY KEY NOT NULL COLLATE BINARY,
    head INTEGER NOT NULL,
    change_number INTEGER NOT NULL,
    position INTEGER NOT NULL
) WITHOUT ROWID;

-- Finds the streams that other programs have deleted.
CREATE INDEX streamld_deleted_changed ON streamld_deleted (change_number);

-- The ids of deleted streams. An id can be reused once the sweeper has deleted all of its rows.
CREATE TABLE streamld_spare_id (
    is_swept INTEGER NOT NULL,
    id INTEGER NOT NULL,
    PRIMARY KEY (is_swept, id)
) WITHOUT ROWID;

CREATE TABLE streamld_attribute (
    stream INTEGER NOT NULL,
    name TEXT NOT NULL COLLATE BINARY,
    value TEXT NOT NULL,
    PRIMARY KEY (stream, name)
) WITHOUT ROWID;

-- See store/retention.hpp.
CREATE TABLE streamld_rule (
    is_prefix INTEGER NOT NULL,
    name TEXT NOT NULL COLLATE BINARY,
    count INTEGER,
    age INTEGER,
    bytes INTEGER,
    expire_after INTEGER,
    expire_at INTEGER,
    guard_consumers INTEGER NOT NULL,
    keep_latest INTEGER NOT NULL DEFAULT 0,
    keep_from_snapshot INTEGER NOT NULL DEFAULT 0,
    tombstone_age INTEGER,
    close_after INTEGER,
    PRIMARY KEY (is_prefix, name)
) WITHOUT ROWID;

-- See store/schema_rule.hpp. Each write gives its row a random stamp, and the sum of the stamps is the table's version.
CREATE TABLE streamld_schema_rule (
    is_prefix INTEGER NOT NULL,
    name TEXT NOT NULL COLLATE BINARY,
    stamp INTEGER NOT NULL,
    is_enforced INTEGER NOT NULL,
    schema TEXT NOT NULL,
    PRIMARY KEY (is_prefix, name)
) WITHOUT ROWID;

-- When a key gets a tombstone, unless it has an event after `sequence`. The key '' closes the stream instead. expires_at
-- is in milliseconds since 1970, and the owner of a lease can change it. `owner` can also have a payload that replaces
-- the tombstone; see store/common/expiry_batch.hpp.
CREATE TABLE streamld_key_expiry (
    stream INTEGER NOT NULL,
    key TEXT NOT NULL COLLATE BINARY,
    sequence INTEGER NOT NULL,
    expires_at INTEGER NOT NULL,
    owner TEXT,
    PRIMARY KEY (stream, key)
) WITHOUT ROWID;

CREATE INDEX streamld_key_expiry_due ON streamld_key_expiry (expires_at);

-- The saved positions of consumers that read a pattern.
CREATE TABLE streamld_pattern_consumer (
    pattern TEXT NOT NULL COLLATE BINARY,
    name TEXT NOT NULL COLLATE BINARY,
    position TEXT NOT NULL,
    PRIMARY KEY (pattern, name)
) WITHOUT ROWID;

-- ---------------------------------------------------------------- internal views

-- The positions of the characters in a name.
CREATE VIEW streamld_position (n) AS
WITH RECURSIVE counter (n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM counter WHERE n < 512)
SELECT n FROM counter;

-- The id for a new stream. It is greater than 8388607 if none is left.
CREATE VIEW streamld_next_id (id) AS
SELECT coalesce(
    (SELECT min(id) FROM streamld_spare_id WHERE is_swept = 1),
    1 + max(
        coalesce((SELECT max(id) FROM streamld_stream), 0),
        coalesce((SELECT max(id) FROM streamld_spare_id WHERE is_swept = 0), 0)));

-- A restore records its change number in streamld_meta, because the store may have no streams.
CREATE VIEW streamld_next_change (number) AS
SELECT 1 + max(
    coalesce((SELECT max(change_number) FROM streamld_stream), 0),
    coalesce((SELECT max(change_number) FROM streamld_deleted), 0),
    coalesce((SELECT CAST(value AS INTEGER) FROM streamld_meta WHERE key = 'changed'), 0));

-- The staged events that count.
CREATE VIEW streamld_staged AS
SELECT
    s.id AS stream, s.name, e.id, e.created_at, e.millisecond, e.is_snapshot, e.content_type, e.key, e.attributes,
    e.payload, e.token, e.fingerprint, e.first, e.slot
FROM streamld_stream AS s
CROSS JOIN streamld_staged_event AS e
WHERE s.staged_count > 0 AND e.slot IN (
    WITH RECURSIVE chain (slot) AS (
        SELECT s.last_staged
        UNION ALL
        SELECT (SELECT p.previous_slot FROM streamld_staged_event AS p WHERE p.slot = chain.slot)
        FROM chain
        WHERE chain.slot > 0)
    SELECT slot FROM chain);

-- These two views put an event that has attributes into the wrapper of store/common/attributed.hpp.
CREATE VIEW streamld_wrapped_event AS
SELECT id, key, is_snapshot,
    iif(attributes IS NULL, content_type,
        'application/vnd.streamld.attributed' || iif(typeof(payload) = 'text', '+json', '')) AS content_type,
    CASE
        WHEN attributes IS NULL THEN payload
        WHEN typeof(payload) = 'text' THEN prefix || attributes || ',"data":' || payload || '}'
        ELSE CAST(prefix || attributes || x'7D0A' || payload AS BLOB)
    END AS payload
FROM (SELECT *, '{"streamldtype":"' || coalesce(content_type, 'application/json') || '",' AS prefix FROM streamld_event);

CREATE VIEW streamld_wrapped_staged AS
SELECT name, token, id, key, is_snapshot,
    iif(attributes IS NULL, content_type,
        'application/vnd.streamld.attributed' || iif(typeof(payload) = 'text', '+json', '')) AS content_type,
    CASE
        WHEN attributes IS NULL THEN payload
        WHEN typeof(payload) = 'text' THEN prefix || attributes || ',"data":' || payload || '}'
        ELSE CAST(prefix || attributes || x'7D0A' || payload AS BLOB)
    END AS payload
FROM (SELECT *, '{"streamldtype":"' || coalesce(content_type, 'application/json') || '",' AS prefix FROM streamld_staged);

-- ---------------------------------------------------------------- internal procedures

-- Rejects control characters and invalid UTF-8. A character is valid if encoding it again gives the same bytes.
CREATE VIEW streamld_check_text (kind, text) AS SELECT NULL, NULL;

CREATE TRIGGER streamld_check_text_insert INSTEAD OF INSERT ON streamld_check_text
WHEN instr(CAST(NEW.text AS BLOB), x'00') > 0
    OR (NEW.text GLOB '*[^ -~]*' AND EXISTS (
        SELECT 1
        FROM (SELECT substr(NEW.text, n, 1) AS c FROM streamld_position WHERE n <= length(NEW.text))
        WHERE unicode(c) < 32
            OR unicode(c) BETWEEN 127 AND 159
            OR CAST(c AS BLOB) NOT IN (CAST(char(unicode(c)) AS BLOB), x'EFBFBE', x'EFBFBF')))
BEGIN
    SELECT CASE NEW.kind
        WHEN 'stream' THEN RAISE(ABORT, 'streamld: the stream name has a control character or is not UTF-8')
        WHEN 'key' THEN RAISE(ABORT, 'streamld: the key has a control character or is not UTF-8')
        ELSE RAISE(ABORT, 'streamld: the name must be at most 512 bytes of UTF-8 without control characters')
    END;
END;

CREATE VIEW streamld_check_scope (stream, prefix) AS SELECT NULL, NULL;

CREATE TRIGGER streamld_check_scope_insert INSTEAD OF INSERT ON streamld_check_scope
BEGIN
    SELECT CASE
        WHEN (NEW.stream IS NULL) = (NEW.prefix IS NULL)
            THEN RAISE(ABORT, 'streamld: a rule is for a stream or for a prefix')
        WHEN typeof(name) <> 'text' OR length(CAST(name AS BLOB)) > 512
            THEN RAISE(ABORT, 'streamld: the name must be at most 512 bytes of UTF-8 without control characters')
        WHEN NEW.stream IN ('', '.', '..')
            THEN RAISE(ABORT, 'streamld: the stream name must not be empty, "." or ".."')
        WHEN NEW.prefix GLOB '*[*]'
            THEN RAISE(ABORT, 'streamld: a prefix is not a pattern; leave out the *')
    END
    FROM (SELECT coalesce(NEW.stream, NEW.prefix) AS name);
    INSERT INTO streamld_check_text VALUES ('scope', coalesce(NEW.stream, NEW.prefix));
END;

-- Adds a row to the journal, and links it to its stream. If position is NULL, the row gets the next position.
CREATE VIEW streamld_add_entry (position, stream, previous, head, kind) AS SELECT NULL, NULL, NULL, NULL, NULL;

CREATE TRIGGER streamld_add_entry_insert INSTEAD OF INSERT ON streamld_add_entry
BEGIN
    INSERT INTO streamld_journal (position, stream, previous, head, kind, previous_position)
    VALUES (
        NEW.position, NEW.stream, NEW.previous, NEW.head, NEW.kind,
        coalesce((SELECT last_position FROM streamld_stream WHERE name = NEW.stream), 0));

    UPDATE streamld_stream SET last_position = last_insert_rowid() WHERE name = NEW.stream;
END;

-- Moves a stream's staged events to their tables, as merge_staged() does in store/sqlite/append/staging_merge.cpp.
CREATE VIEW streamld_merge (stream) AS SELECT NULL;

CREATE TRIGGER streamld_merge_insert INSTEAD OF INSERT ON streamld_merge
WHEN (SELECT staged_count FROM streamld_stream WHERE name = NEW.stream) > 0
BEGIN
    INSERT INTO streamld_event (id, created_at, millisecond, is_snapshot, content_type, key, attributes, payload)
    SELECT id, created_at, millisecond, is_snapshot, content_type, key, attributes, payload
    FROM streamld_staged
    WHERE name = NEW.stream;

    INSERT INTO streamld_idempotency (stream, token, fingerprint, first, last, created_at)
    SELECT stream, token, fingerprint, first, id - (stream << 40), created_at
    FROM streamld_staged
    WHERE name = NEW.stream AND token IS NOT NULL;

    UPDATE streamld_stream SET staged_count = 0, last_staged = 0 WHERE name = NEW.stream;
END;

-- The first local write to a mirror's copy gives it a new epoch, because upstream may have used the next sequence
-- numbers for other events. See store/common/copy_marks.hpp.
CREATE VIEW streamld_promote (id) AS SELECT NULL;

CREATE TRIGGER streamld_promote_insert INSTEAD OF INSERT ON streamld_promote
WHEN EXISTS (SELECT 1 FROM streamld_attribute WHERE stream = NEW.id AND name = 'streamld.mirrored')
BEGIN
    DELETE FROM streamld_attribute WHERE stream = NEW.id AND name = 'streamld.previous_epoch';

    UPDATE streamld_attribute
    SET name = 'streamld.previous_epoch', value = (SELECT epoch FROM streamld_stream WHERE id = NEW.id)
    WHERE stream = NEW.id AND name = 'streamld.mirrored';

    UPDATE streamld_stream SET epoch = '000000' || lower(hex(randomblob(5))) WHERE id = NEW.id;
END;

-- Creates a stream unless it exists. A recreated stream continues after its old head. Callers must check the result,
-- because SQLite silently skips a trigger that is already running.
CREATE VIEW streamld_create (stream) AS SELECT NULL;

CREATE TRIGGER streamld_create_insert INSTEAD OF INSERT ON streamld_create
WHEN typeof(NEW.stream) <> 'text' OR NOT EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream)
BEGIN
    SELECT RAISE(ABORT, 'streamld: the stream name must be a text of 1 to 512 bytes, not "." or ".."')
    WHERE typeof(NEW.stream) <> 'text'
        OR length(CAST(NEW.stream AS BLOB)) NOT BETWEEN 1 AND 512
        OR NEW.stream COLLATE BINARY IN ('.', '..');
    INSERT INTO streamld_check_text VALUES ('stream', NEW.stream);
    SELECT RAISE(ABORT, 'streamld: there are too many streams') FROM streamld_next_id WHERE id > 8388607;

    INSERT INTO streamld_stream (id, name, epoch, head, horizon, created_at)
    SELECT id, NEW.stream, lower(hex(randomblob(8))), head, head, CAST(strftime('%s', 'now') AS INTEGER)
    FROM streamld_next_id, (SELECT coalesce((SELECT head FROM streamld_deleted WHERE name = NEW.stream), 0) AS head);

    DELETE FROM streamld_spare_id WHERE is_swept = 1 AND id = last_insert_rowid();
END;

-- Splits an event that was stored in the wrapper of store/common/attributed.hpp into its columns. `bytes` is its payload as a
-- BLOB, and `is_json` tells the two forms apart. A malformed wrapper stays as it is.
CREATE VIEW streamld_unwrap (id, bytes, is_json) AS SELECT NULL, NULL, NULL;

CREATE TRIGGER streamld_unwrap_insert INSTEAD OF INSERT ON streamld_unwrap
WHEN substr(NEW.bytes, 1, 17) = CAST('{"streamldtype":"' AS BLOB) AND (NOT NEW.is_json OR substr(NEW.bytes, -1) = x'7D')
BEGIN
    UPDATE streamld_event
    SET content_type = nullif(CAST(substr(NEW.bytes, 18, type_end - 18) AS TEXT), 'application/json'),
        attributes = CAST(substr(NEW.bytes, type_end + 2, attributes_end - type_end - 2) AS TEXT),
        payload = iif(
            NEW.is_json,
            CAST(substr(NEW.bytes, attributes_end + 8, length(NEW.bytes) - attributes_end - 8) AS TEXT),
            substr(NEW.bytes, attributes_end + 2))
    FROM (
        SELECT
            instr(NEW.bytes, CAST('",' AS BLOB)) AS type_end,
            instr(NEW.bytes, iif(NEW.is_json, CAST(',"data":' AS BLOB), x'7D0A')) AS attributes_end)
    WHERE id = NEW.id
        AND type_end BETWEEN 19 AND 273
        AND attributes_end BETWEEN type_end + 3 AND length(NEW.bytes) - iif(NEW.is_json, 9, 2);
END;

-- ---------------------------------------------------------------- publishing

CREATE VIEW streamld_publish (stream, key, payload, content_type, is_snapshot) AS
SELECT s.name, e.key, e.payload, e.content_type, e.is_snapshot
FROM streamld_stream AS s
JOIN streamld_wrapped_event AS e ON e.id > (s.id << 40) + s.horizon AND e.id <= (s.id << 40) + s.head
UNION ALL
SELECT name, key, payload, content_type, is_snapshot
FROM streamld_wrapped_staged;

-- With trusted_schema = OFF, SQLite before 3.41 lets a trigger read json_tree but not call json_valid(). Since 3.42,
-- json_tree also accepts JSON5, so the payload must come out of it unchanged apart from white space.
CREATE TRIGGER streamld_publish_insert INSTEAD OF INSERT ON streamld_publish
BEGIN
    INSERT INTO streamld_create VALUES (NEW.stream);
    SELECT RAISE(ABORT, 'streamld: a trigger on streamld_stream cannot create another stream')
    WHERE NOT EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream);
    SELECT RAISE(ABORT, 'streamld: the key must be NULL or a text of 1 to 512 bytes')
    WHERE NEW.key IS NOT NULL AND (typeof(NEW.key) <> 'text' OR length(CAST(NEW.key AS BLOB)) NOT BETWEEN 1 AND 512);
    INSERT INTO streamld_check_text VALUES ('key', NEW.key);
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
    SELECT CASE
        WHEN is_closed THEN RAISE(ABORT, 'streamld: the stream is closed')
        WHEN head >= 1099511627775 THEN RAISE(ABORT, 'streamld: the stream is full')
    END
    FROM streamld_stream
    WHERE name = NEW.stream;

    INSERT INTO streamld_promote VALUES ((SELECT id FROM streamld_stream WHERE name = NEW.stream));
    INSERT INTO streamld_merge VALUES (NEW.stream);

    INSERT INTO streamld_journal (stream, previous, head, kind, previous_position)
    SELECT name, head, head + 1, 0, last_position
    FROM streamld_stream
    WHERE name = NEW.stream;

    UPDATE streamld_stream
    SET head = head + 1,
        change_number = (SELECT number FROM streamld_next_change),
        last_published_at = CAST(strftime('%s', 'now') AS INTEGER),
        last_position = last_insert_rowid()
    WHERE name = NEW.stream;

    INSERT INTO streamld_event (id, created_at, millisecond, is_snapshot, is_validated, content_type, key, payload)
    SELECT
        (id << 40) + head,
        last_published_at,
        CAST(substr(strftime('%f', 'now'), 4) AS INTEGER),
        coalesce(NEW.is_snapshot, 0),
        0,
        nullif(NEW.content_type, 'application/json'),
        NEW.key,
        CASE
            WHEN NEW.content_type IS NULL OR NEW.content_type = 'application/json' OR NEW.content_type GLOB '*+json'
                THEN CAST(NEW.payload AS TEXT)
            ELSE CAST(NEW.payload AS BLOB)
        END
    FROM streamld_stream
    WHERE name = NEW.stream;

    INSERT INTO streamld_unwrap
    VALUES (
        last_insert_rowid(),
        CASE WHEN NEW.content_type IN ('application/vnd.streamld.attributed', 'application/vnd.streamld.attributed+json')
            THEN CAST(NEW.payload AS BLOB)
        END,
        NEW.content_type GLOB '*+json');
END;

CREATE VIEW streamld_publish_once (stream, idempotency_key, payload, key, content_type, is_snapshot, sequence) AS
SELECT s.name, i.token, e.payload, e.key, e.content_type, e.is_snapshot, i.last
FROM streamld_stream AS s
JOIN streamld_idempotency AS i ON i.stream = s.id
LEFT JOIN streamld_wrapped_event AS e ON e.id = (s.id << 40) + i.last
UNION ALL
SELECT name, token, payload, key, content_type, is_snapshot, CAST(id & 1099511627775 AS INTEGER)
FROM streamld_wrapped_staged
WHERE token IS NOT NULL;

-- A retry is compared with the stored event. If that event is gone, the key alone decides. The trigger has no joins, so
-- that its plans do not depend on statistics (see store/sqlite/file/statistics.hpp).
CREATE TRIGGER streamld_publish_once_insert INSTEAD OF INSERT ON streamld_publish_once
BEGIN
    SELECT RAISE(ABORT, 'streamld: the idempotency key must be a text of 1 to 512 visible ASCII characters')
    WHERE typeof(NEW.idempotency_key) <> 'text'
        OR length(CAST(NEW.idempotency_key AS BLOB)) NOT BETWEEN 1 AND 512
        OR instr(CAST(NEW.idempotency_key AS BLOB), x'00') > 0
        OR NEW.idempotency_key GLOB '*[^!-~]*';
    INSERT INTO streamld_merge VALUES (NEW.stream);
    SELECT RAISE(ABORT, 'streamld: this idempotency key was used for another publish')
    FROM streamld_idempotency AS i
    WHERE i.stream = (SELECT id FROM streamld_stream WHERE name = NEW.stream)
        AND i.token = NEW.idempotency_key
        AND (i.first <> i.last OR (
            SELECT CAST(e.payload AS BLOB) <> CAST(NEW.payload AS BLOB)
                OR e.key IS NOT NEW.key
                OR e.content_type IS NOT nullif(NEW.content_type, 'application/json')
                OR e.is_snapshot <> coalesce(NEW.is_snapshot, 0)
            FROM streamld_wrapped_event AS e
            WHERE e.id = (i.stream << 40) + i.last));

    INSERT INTO streamld_publish (stream, key, payload, content_type, is_snapshot)
    SELECT NEW.stream, NEW.key, NEW.payload, NEW.content_type, NEW.is_snapshot
    WHERE NOT EXISTS (
        SELECT 1
        FROM streamld_idempotency
        WHERE stream = (SELECT id FROM streamld_stream WHERE name = NEW.stream) AND token = NEW.idempotency_key);

    INSERT INTO streamld_idempotency (stream, token, fingerprint, first, last, created_at)
    SELECT id, NEW.idempotency_key, x'', head, head, last_published_at
    FROM streamld_stream
    WHERE name = NEW.stream
        AND NOT EXISTS (SELECT 1 FROM streamld_idempotency WHERE stream = id AND token = NEW.idempotency_key);
END;

CREATE VIEW streamld_close (stream) AS
SELECT name FROM streamld_stream WHERE is_closed;

CREATE TRIGGER streamld_close_insert INSTEAD OF INSERT ON streamld_close
BEGIN
    INSERT INTO streamld_create VALUES (NEW.stream);
    SELECT RAISE(ABORT, 'streamld: a trigger on streamld_stream cannot create another stream')
    WHERE NOT EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream);
    INSERT INTO streamld_promote SELECT id FROM streamld_stream WHERE name = NEW.stream AND NOT is_closed;

    INSERT INTO streamld_add_entry
    SELECT NULL, name, head, head, 1 FROM streamld_stream WHERE name = NEW.stream AND NOT is_closed;

    UPDATE streamld_stream
    SET is_closed = 1, change_number = (SELECT number FROM streamld_next_change)
    WHERE name = NEW.stream AND NOT is_closed;
END;

CREATE VIEW streamld_delete (stream, head) AS
SELECT d.name, d.head
FROM streamld_deleted AS d
WHERE NOT EXISTS (SELECT 1 FROM streamld_stream AS s WHERE s.name = d.name);

-- The sweeper deletes the stream's other rows later. A mirror needs the epoch of a deleted copy to tell whether upstream
-- has been restored.
CREATE TRIGGER streamld_delete_insert INSTEAD OF INSERT ON streamld_delete
WHEN EXISTS (SELECT 1 FROM streamld_stream WHERE name = NEW.stream)
BEGIN
    INSERT INTO streamld_add_entry SELECT NULL, name, head, head, 2 FROM streamld_stream WHERE name = NEW.stream;

    INSERT INTO streamld_deleted (name, head, change_number, position)
    SELECT name, head, (SELECT number FROM streamld_next_change), last_position
    FROM streamld_stream
    WHERE name = NEW.stream
    ON CONFLICT (name) DO UPDATE
    SET head = excluded.head, change_number = excluded.change_number, position = excluded.position;

    INSERT INTO streamld_meta (key, value)
    SELECT 'deleted_copy:' || s.name, s.epoch
    FROM streamld_stream AS s
    WHERE s.name = NEW.stream
        AND EXISTS (SELECT 1 FROM streamld_attribute AS a WHERE a.stream = s.id AND a.name = 'streamld.mirrored')
    ON CONFLICT (key) DO UPDATE SET value = excluded.value;

    INSERT INTO streamld_spare_id (is_swept, id) SELECT 0, id FROM streamld_stream WHERE name = NEW.stream;
    DELETE FROM streamld_rule WHERE is_prefix = 0 AND name = NEW.stream;
    DELETE FROM streamld_stream WHERE name = NEW.stream;
END;

-- ---------------------------------------------------------------- reading

-- `e` has the keys without staged events, found by skipping from key to key in the index. The unary plus removes the
-- column's affinity, which would keep SQLite from using that index. `g` has the other keys. The view is not a UNION,
-- because SQLite would compute that for all streams in a join with an aggregate.
CREATE VIEW streamld_latest (stream, sequence, key, payload, content_type, is_snapshot, created_at, deleted) AS
SELECT
    s.name,
    coalesce(e.id, g.id) & 1099511627775,
    CAST(coalesce(e.key, g.key) AS TEXT),
    coalesce(e.payload, g.payload),
    coalesce(e.content_type, g.content_type, 'application/json'),
    CAST(coalesce(e.is_snapshot, g.is_snapshot) AS INTEGER),
    CAST(coalesce(e.created_at, g.created_at) AS INTEGER),
    coalesce(e.content_type, g.content_type) IS 'application/vnd.streamld.tombstone+json'
FROM streamld_stream AS s
CROSS JOIN (SELECT 0 AS is_staged UNION SELECT 1) AS part
LEFT JOIN streamld_event AS e ON e.id IN (
    WITH RECURSIVE keys (key) AS (
        SELECT '' WHERE NOT part.is_staged
        UNION ALL
        SELECT (SELECT min(n.key) FROM streamld_event AS n WHERE n.id >> 40 = +s.id AND n.key > keys.key)
        FROM keys
        WHERE keys.key IS NOT NULL)
    SELECT (
        SELECT max(n.id)
        FROM streamld_event AS n
        WHERE n.id >> 40 = +s.id AND n.key = k.key AND n.id > (s.id << 40) + coalesce(s.kept_after, s.horizon))
    FROM (SELECT key FROM keys EXCEPT SELECT key FROM streamld_staged WHERE NOT part.is_staged AND stream = s.id) AS k)
LEFT JOIN streamld_staged_event AS g ON g.slot IN (
    SELECT max(n.slot)
    FROM streamld_staged AS n
    WHERE part.is_staged AND n.stream = s.id AND n.key IS NOT NULL
    GROUP BY n.key)
WHERE coalesce(e.id, g.id) IS NOT NULL
    AND (e.content_type IS NOT 'application/vnd.streamld.tombstone+json' OR e.id & 1099511627775 > s.purged_through);

-- ---------------------------------------------------------------- rules

CREATE VIEW streamld_retention AS
SELECT
    CASE is_prefix WHEN 0 THEN name END AS stream,
    CASE is_prefix WHEN 1 THEN name END AS prefix,
    count, age, bytes, expire_after, expire_at, guard_consumers, keep_latest, keep_from_snapshot, tombstone_age,
    close_after
FROM streamld_rule;

-- A limit can be a REAL, because some drivers bind every number as one.
CREATE TRIGGER streamld_retention_insert INSTEAD OF INSERT ON streamld_retention
BEGIN
    INSERT INTO streamld_check_scope VALUES (NEW.stream, NEW.prefix);
    SELECT RAISE(ABORT, 'streamld: a limit must be NULL or a whole number from 0 to 2^53-1')
    FROM (
        SELECT NEW.count AS given
        UNION ALL SELECT NEW.age
        UNION ALL SELECT NEW.bytes
        UNION ALL SELECT NEW.expire_after
        UNION ALL SELECT NEW.expire_at
        UNION ALL SELECT NEW.tombstone_age
        UNION ALL SELECT NEW.close_after)
    WHERE typeof(given) IN ('text', 'blob') OR given <> CAST(given AS INTEGER) OR given NOT BETWEEN 0 AND 9007199254740991;
    SELECT RAISE(ABORT, 'streamld: close_after must be at least 1')
    WHERE NEW.close_after = 0;
    SELECT RAISE(ABORT, 'streamld: expire_at is in milliseconds since 1970, not in seconds')
    WHERE NEW.expire_at < 100000000000;
    SELECT RAISE(ABORT, 'streamld: keep_latest, keep_from_snapshot and guard_consumers must be 0, 1 or NULL')
    WHERE NEW.guard_consumers NOT IN (0, 1) OR NEW.keep_latest NOT IN (0, 1) OR NEW.keep_from_snapshot NOT IN (0, 1);

    DELETE FROM streamld_rule WHERE is_prefix = (NEW.stream IS NULL) AND name = coalesce(NEW.stream, NEW.prefix);

    INSERT INTO streamld_rule (
        is_prefix, name, count, age, bytes, expire_after, expire_at,
        guard_consumers, keep_latest, keep_from_snapshot, tombstone_age, close_after)
    VALUES (
        NEW.stream IS NULL, coalesce(NEW.stream, NEW.prefix), NEW.count, NEW.age, NEW.bytes, NEW.expire_after,
        NEW.expire_at, coalesce(NEW.guard_consumers, 0), coalesce(NEW.keep_latest, 0),
        coalesce(NEW.keep_from_snapshot, 0), NEW.tombstone_age, NEW.close_after);
END;

-- The default of guard_consumers. It is a trigger of its own, because release 0.4.0 takes a store with another text of
-- the one above for damaged. The two can run in either order.
CREATE TRIGGER streamld_retention_guard INSTEAD OF INSERT ON streamld_retention
WHEN NEW.guard_consumers IS NULL
BEGIN
    INSERT INTO streamld_retention
    VALUES (
        NEW.stream, NEW.prefix, NEW.count, NEW.age, NEW.bytes, NEW.expire_after, NEW.expire_at,
        1, NEW.keep_latest, NEW.keep_from_snapshot, NEW.tombstone_age, NEW.close_after);
    SELECT RAISE(IGNORE);
END;

CREATE TRIGGER streamld_retention_update INSTEAD OF UPDATE ON streamld_retention
BEGIN
    DELETE FROM streamld_rule WHERE is_prefix = (OLD.stream IS NULL) AND name = coalesce(OLD.stream, OLD.prefix);

    INSERT INTO streamld_retention
    VALUES (
        NEW.stream, NEW.prefix, NEW.count, NEW.age, NEW.bytes, NEW.expire_after, NEW.expire_at,
        NEW.guard_consumers, NEW.keep_latest, NEW.keep_from_snapshot, NEW.tombstone_age, NEW.close_after);
END;

CREATE TRIGGER streamld_retention_delete INSTEAD OF DELETE ON streamld_retention
BEGIN
    DELETE FROM streamld_rule WHERE is_prefix = (OLD.stream IS NULL) AND name = coalesce(OLD.stream, OLD.prefix);
END;

CREATE VIEW streamld_schemas (stream, prefix, schema, mode) AS
SELECT
    CASE is_prefix WHEN 0 THEN name END,
    CASE is_prefix WHEN 1 THEN name END,
    schema,
    CASE is_enforced WHEN 0 THEN 'count' ELSE 'enforce' END
FROM streamld_schema_rule;

-- Gateways check that the schema is valid JSON.
CREATE TRIGGER streamld_schemas_insert INSTEAD OF INSERT ON streamld_schemas
BEGIN
    INSERT INTO streamld_check_scope VALUES (NEW.stream, NEW.prefix);
    SELECT RAISE(ABORT, 'streamld: a schema is JSON text of at most 256 KiB')
    WHERE typeof(NEW.schema) NOT IN ('text', 'blob')
        OR length(CAST(NEW.schema AS BLOB)) > 262144
        OR instr(CAST(NEW.schema AS BLOB), x'00') > 0;
    SELECT RAISE(ABORT, 'streamld: mode must be enforce, count or NULL')
    WHERE NEW.mode NOT IN ('enforce', 'count');

    DELETE FROM streamld_schema_rule WHERE is_prefix = (NEW.stream IS NULL) AND name = coalesce(NEW.stream, NEW.prefix);

    INSERT INTO streamld_schema_rule (is_prefix, name, stamp, is_enforced, schema)
    VALUES (
        NEW.stream IS NULL, coalesce(NEW.stream, NEW.prefix),
        random() >> 24, NEW.mode IS NOT 'count', CAST(NEW.schema AS TEXT));
END;

CREATE TRIGGER streamld_schemas_update INSTEAD OF UPDATE ON streamld_schemas
BEGIN
    DELETE FROM streamld_schema_rule WHERE is_prefix = (OLD.stream IS NULL) AND name = coalesce(OLD.stream, OLD.prefix);

    INSERT INTO streamld_schemas (stream, prefix, schema, mode)
    VALUES (NEW.stream, NEW.prefix, NEW.schema, NEW.mode);
END;

CREATE TRIGGER streamld_schemas_delete INSTEAD OF DELETE ON streamld_schemas
BEGIN
    DELETE FROM streamld_schema_rule WHERE is_prefix = (OLD.stream IS NULL) AND name = coalesce(OLD.stream, OLD.prefix);
END;
