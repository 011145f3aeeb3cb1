-- What the store remembers of each capture, and how it detects that a stream may differ from its table. These objects
-- are not part of the storage format: `streamld capture` creates them.

DROP TABLE IF EXISTS temp.streamld_capture_guard;
CREATE TEMP TABLE streamld_capture_guard (
    format INTEGER CONSTRAINT "streamld: this script requires a store in format 2" CHECK (format IS 2)
);
INSERT INTO streamld_capture_guard VALUES ((SELECT value FROM streamld_meta WHERE key = 'schema_version'));
DROP TABLE streamld_capture_guard;

--   name         the prefix of the names of the capture's triggers
--   selection    the value of --columns
--   definition   NULL if `stream` is a template, and otherwise empty except for a legacy capture
--                (docs/development/storage.md)
--   deletion     the journal position of the stream's last deletion before the load
CREATE TABLE IF NOT EXISTS streamld_capture (
    stream TEXT PRIMARY KEY NOT NULL,
    name TEXT NOT NULL,
    table_name TEXT NOT NULL,
    selection TEXT NOT NULL,
    definition TEXT,
    deletion INTEGER
) WITHOUT ROWID;

-- A row outlives its capture. A legacy capture has only the first three columns. The lists are JSON arrays.
--   row_sql      the part of the triggers that names the published columns, which RENAME COLUMN rewrites
--   generation   changes with each installation
-- The columns between these two have the values of streamld_capture_source at that time.
CREATE TABLE IF NOT EXISTS streamld_capture_record (
    stream TEXT PRIMARY KEY NOT NULL,
    table_name TEXT NOT NULL,
    selection TEXT NOT NULL,
    key_columns TEXT,
    columns TEXT,
    hidden_columns TEXT,
    row_sql TEXT,
    triggers INTEGER,
    definition TEXT,
    root_page INTEGER,
    floor INTEGER,
    generation INTEGER
) WITHOUT ROWID;

-- The reasons why a capture is stale, until its repair ends. With is_repairing, the triggers work again, but the stream
-- is not complete yet.
CREATE TABLE IF NOT EXISTS streamld_capture_stale (
    stream TEXT NOT NULL,
    problem TEXT NOT NULL,
    is_repairing INTEGER NOT NULL,
    PRIMARY KEY (stream, problem)
) WITHOUT ROWID;

CREATE TABLE IF NOT EXISTS streamld_capture_failure (
    stream TEXT NOT NULL,
    problem TEXT NOT NULL,
    changes INTEGER NOT NULL,
    last_key TEXT,
    PRIMARY KEY (stream, problem)
) WITHOUT ROWID;

REPLACE INTO streamld_capture_record (stream, table_name, selection)
SELECT stream, table_name, selection FROM streamld_capture WHERE definition <> '';

-- The present state of each capture. The table is found through a trigger, because it may have been renamed.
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
    s.is_closed, coalesce(s.kept_after, s.horizon) AS floor
FROM (
    SELECT *, (SELECT tbl_name FROM sqlite_master WHERE type = 'trigger' AND instr(name, a.name) = 1) AS followed
    FROM streamld_capture AS a
    LIMIT -1
) AS c
LEFT JOIN sqlite_master AS t ON t.type = 'table' AND t.name = coalesce(c.followed, c.table_name) COLLATE NOCASE
LEFT JOIN streamld_stream AS s ON s.name = c.stream AND c.definition IS NOT NULL;

-- The present problems with each capture's table and stream. A table that has both a new definition and a new root page
-- was rebuilt by a tool that restores triggers. With a new unique index, REPLACE can delete rows unnoticed.
DROP VIEW IF EXISTS streamld_capture_fault;
CREATE VIEW streamld_capture_fault (stream, problem) AS
SELECT s.stream, column1
FROM (SELECT * FROM streamld_capture_source LIMIT -1) AS s
LEFT JOIN streamld_capture_record AS r ON r.stream = s.stream AND s.legacy_definition IS NULL
CROSS JOIN (
    VALUES ('triggers-missing'), ('columns-changed'), ('changes-missed'), ('table-altered'), ('stream-deleted'),
        ('stream-closed'), ('rows-trimmed'))
WHERE CASE column1
    WHEN 'triggers-missing' THEN s.triggers < coalesce(r.triggers, 3)
    WHEN 'columns-changed' THEN instr(s.trigger_sql, r.row_sql) = 0
    WHEN 'stream-deleted' THEN s.is_deleted
    WHEN 'stream-closed' THEN s.is_closed
    WHEN 'rows-trimmed' THEN s.floor > r.floor AND NOT s.is_deleted
    ELSE s.triggers AND s.definition <> coalesce(r.definition, s.legacy_definition) AND (
        column1 = 'table-altered' OR s.root_page IS NOT r.root_page OR EXISTS (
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
    UNION ALL SELECT stream, problem, 0, NULL, 1 FROM streamld_capture_fault
    UNION ALL SELECT stream, 'table-altered', 0, NULL, 0 FROM streamld_capture_record WHERE selection = '*' AND hidden_columns <> '[]')
WHERE stream IN (SELECT stream FROM streamld_capture)
GROUP BY stream, problem;

DROP VIEW IF EXISTS streamld_capture_problems;
CREATE VIEW streamld_capture_problems (stream, problem, changes, last_key) AS
SELECT stream, problem, changes, last_key FROM streamld_capture_status;
