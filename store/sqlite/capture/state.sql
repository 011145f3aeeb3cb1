-- How the store detects that a stream may differ from its table, and protects a capture's conditions.

-- The conditions of --where as a JSON object. They outlive their capture. Earlier scripts replace the rows of
-- streamld_capture_record.
CREATE TABLE IF NOT EXISTS streamld_capture_condition (stream TEXT PRIMARY KEY NOT NULL, conditions TEXT NOT NULL) WITHOUT ROWID;

-- Who is loading a capture's rows. Gateways leave the load to the holder until the lease expires.
CREATE TABLE IF NOT EXISTS streamld_capture_lease (
    stream TEXT PRIMARY KEY NOT NULL,
    holder TEXT NOT NULL,
    expires_at INTEGER NOT NULL
) WITHOUT ROWID;

-- An earlier script knows no conditions, and would publish all rows. The current one saves them after this insert.
CREATE TRIGGER IF NOT EXISTS streamld_capture_protect_conditions BEFORE INSERT ON streamld_capture
BEGIN
    SELECT RAISE(ABORT, 'streamld: the stream has other conditions now, so print this script again with --where')
    FROM streamld_capture_condition
    WHERE stream = NEW.stream OR instr(NEW.stream, '{') AND instr(stream, substr(NEW.stream, 1, instr(NEW.stream, '{') - 1)) = 1;
END;

-- This stops most earlier scripts before they drop the triggers, which matters outside a transaction. The suffix of
-- streamld_capture.selection makes them announce a load.
CREATE TRIGGER IF NOT EXISTS streamld_capture_protect_triggers BEFORE INSERT ON streamld_capture_stale
WHEN NEW.problem = 'loading' AND NEW.is_repairing
BEGIN
    SELECT RAISE(ABORT, 'streamld: the stream has other conditions now, so print this script again with --where')
    FROM streamld_capture_condition
    WHERE stream = NEW.stream;
END;

-- The key `capture_hidden:STREAM<tab>COLUMN` of streamld_meta has the time at which a published column was hidden. A
-- current script checks that time and deletes the key, so this trigger stops only the scripts of 0.4.0. It cannot call
-- json_quote(), which SQLite 3.40 refuses in a trigger if trusted_schema is off, and Django would misread a backslash.
CREATE TRIGGER IF NOT EXISTS streamld_capture_protect_columns BEFORE INSERT ON streamld_capture_record
BEGIN
    SELECT RAISE(ABORT, 'streamld: the stream has other columns now, so print this script again with --columns')
    FROM streamld_meta
    WHERE instr(key, 'capture_hidden:' || NEW.stream || char(9)) = 1
        AND instr(NEW.columns, '"' || replace(replace(substr(key, instr(key, char(9)) + 1), char(92), char(92, 92)), '"', char(92, 34)) || '"');
END;

-- If the client continues after that error, the capture has no record. This undoes the script at the end of its load.
CREATE TRIGGER IF NOT EXISTS streamld_capture_protect_load BEFORE DELETE ON streamld_capture_stale
WHEN OLD.stream IN (SELECT stream FROM streamld_capture WHERE definition IS NULL OR definition = '')
    AND OLD.stream NOT IN (SELECT stream FROM streamld_capture_record)
BEGIN
    SELECT RAISE(ROLLBACK, 'streamld: the script has failed, and the transaction was rolled back');
END;

-- Only a legacy capture publishes through this view. The engine records its own publishes; see state.hpp.
CREATE TRIGGER IF NOT EXISTS streamld_capture_record_publish INSTEAD OF INSERT ON streamld_publish
WHEN NEW.key IS NOT NULL
BEGIN
    INSERT INTO streamld_capture_stale
    SELECT stream, 'direct-publish', 0
    FROM streamld_capture
    WHERE iif(definition IS NULL, instr(NEW.stream, substr(stream, 1, instr(stream, '{') - 1)) = 1, stream = NEW.stream AND definition = '')
    ON CONFLICT DO UPDATE SET is_repairing = 0;
END;

-- The present state of each capture. The table is found through a trigger, because it may have been renamed.
--
-- is_recreated shows that a tool has dropped the triggers and restored them, as for a rebuild of the table. They then
-- follow their mark in the schema. Unlike a root page, that order survives VACUUM.
DROP VIEW IF EXISTS streamld_capture_source;
CREATE VIEW streamld_capture_source AS
SELECT c.stream, coalesce(t.name, c.table_name) AS table_name, t.rootpage AS root_page,
    (SELECT sql FROM sqlite_master WHERE name = c.name || '_insert') AS trigger_sql,
    (SELECT count(*) FROM sqlite_master WHERE type = 'trigger' AND instr(name, c.name) = 1) AS triggers,
    (SELECT group_concat(sql, ';') FROM (
        SELECT sql
        FROM sqlite_master
        WHERE tbl_name = t.name AND (type = 'table' OR sql GLOB 'CREATE UNIQUE *')
        ORDER BY name)) AS definition,
    nullif(c.definition, '') AS legacy_definition,
    (SELECT position FROM streamld_deleted WHERE name = c.stream) IS NOT c.deletion AND c.definition IS NOT NULL AS is_deleted,
    s.is_closed, coalesce(s.kept_after, s.horizon) AS floor,
    iif(r.root_page IS NULL AND r.generation IS NOT NULL,
        (SELECT max(rowid) FROM sqlite_master WHERE type = 'trigger' AND instr(name, c.name) = 1)
            > coalesce((SELECT rowid FROM sqlite_master WHERE name = 'streamld_capture_mark_' || c.name), 0),
        t.rootpage IS NOT r.root_page AND NOT instr(coalesce(r.definition, c.definition), t.sql)) AS is_recreated,
    EXISTS (
        SELECT 1 FROM sqlite_master WHERE type = 'table' AND name = r.table_name COLLATE NOCASE AND name <> c.followed COLLATE NOCASE
    ) AS is_replaced
FROM (
    SELECT *, (SELECT tbl_name FROM sqlite_master WHERE type = 'trigger' AND instr(name, a.name) = 1) AS followed
    FROM streamld_capture AS a
    LIMIT -1
) AS c
LEFT JOIN sqlite_master AS t ON t.type = 'table' AND t.name = coalesce(c.followed, c.table_name) COLLATE NOCASE
LEFT JOIN streamld_capture_record AS r ON r.stream = c.stream
LEFT JOIN streamld_stream AS s ON s.name = c.stream AND c.definition IS NOT NULL;

-- The present problems with each capture's table and stream. With a new unique index, REPLACE can delete rows unnoticed.
DROP VIEW IF EXISTS streamld_capture_fault;
CREATE VIEW streamld_capture_fault (stream, problem) AS
SELECT s.stream, column1
FROM (SELECT * FROM streamld_capture_source LIMIT -1) AS s
LEFT JOIN streamld_capture_record AS r ON r.stream = s.stream AND s.legacy_definition IS NULL
CROSS JOIN (
    VALUES ('triggers-missing'), ('columns-changed'), ('changes-missed'), ('table-altered'), ('stream-deleted'),
        ('stream-closed'), ('rows-trimmed'), ('table-replaced'))
WHERE CASE column1
    WHEN 'triggers-missing' THEN s.triggers < coalesce(r.triggers, 3)
    WHEN 'columns-changed' THEN instr(s.trigger_sql, r.row_sql) = 0
    WHEN 'stream-deleted' THEN s.is_deleted
    WHEN 'stream-closed' THEN s.is_closed
    WHEN 'rows-trimmed' THEN s.floor > r.floor AND NOT s.is_deleted
    WHEN 'table-replaced' THEN s.is_replaced
    WHEN 'table-altered' THEN s.triggers AND s.definition <> coalesce(r.definition, s.legacy_definition)
    ELSE s.triggers AND (
        s.is_recreated OR s.definition <> s.legacy_definition OR s.definition <> r.definition AND EXISTS (
            SELECT 1
            FROM sqlite_master
            WHERE tbl_name = s.table_name AND sql GLOB 'CREATE UNIQUE *'
                AND NOT (instr(r.definition, name) AND instr(r.definition, substr(sql, instr(sql, '('))))))
END;

-- All problems. is_outdated means that the triggers must be installed again.
DROP VIEW IF EXISTS streamld_capture_status;
CREATE VIEW streamld_capture_status AS
SELECT stream, problem, max(changes) AS changes, max(last_key) AS last_key, max(is_outdated) AS is_outdated
FROM (
    SELECT *, problem = 'changes-missed' AS is_outdated FROM streamld_capture_failure
    UNION ALL SELECT stream, problem, 0, NULL, NOT is_repairing FROM streamld_capture_stale
    UNION ALL SELECT stream, problem, 0, NULL, 1 FROM streamld_capture_fault)
WHERE stream IN (SELECT stream FROM streamld_capture)
GROUP BY stream, problem;

DROP VIEW IF EXISTS streamld_capture_problems;
CREATE VIEW streamld_capture_problems (stream, problem, changes, last_key) AS
SELECT stream, problem, changes, last_key FROM streamld_capture_status;
