--- Installing and removing one capture.
--- capture_script fills the sections of this file, and omits the lines that begin with three dashes.

--- name: install
CREATE TEMP TABLE streamld_capture_guard (
    source CONSTRAINT "streamld: the stream already captures another table"
        CHECK ({moves} OR source = {table_name} COLLATE NOCASE),
    other CONSTRAINT "streamld: the capture overlaps another one" CHECK (other IS NULL),
    taken CONSTRAINT "streamld: the prefix already has streams" CHECK (taken IS NULL)
);
INSERT INTO streamld_capture_guard
VALUES (
    (SELECT tbl_name FROM sqlite_master WHERE name = '{name}_insert'),
    (SELECT stream
     FROM streamld_capture
     WHERE stream <> {stream}
         AND (stream BETWEEN {range} OR definition IS NULL AND instr({low}, substr(stream, 1, instr(stream, char(123)) - 1)) = 1)),
    (SELECT name
     FROM streamld_stream
     WHERE {is_template} AND name BETWEEN {range}
         AND NOT EXISTS (SELECT 1 FROM streamld_capture WHERE stream = {stream} AND definition IS NULL)
         AND NOT EXISTS (SELECT 1 FROM streamld_retention WHERE prefix = {low} AND keep_latest)));
DROP TABLE streamld_capture_guard;

DELETE FROM streamld_capture_stale WHERE stream NOT IN (SELECT stream FROM streamld_capture);

REPLACE INTO streamld_capture_stale
SELECT stream, problem, 0 FROM streamld_capture_status WHERE stream = {stream} AND is_outdated AND problem <> 'table-altered'
UNION ALL
SELECT {stream}, 'loading', 0
WHERE NOT EXISTS (
    SELECT 1
    FROM streamld_capture
    JOIN streamld_capture_record AS r USING (stream)
    LEFT JOIN streamld_capture_condition USING (stream)
    WHERE stream = {stream} AND r.selection = {selection} AND (columns <> {columns}) IS NOT 1
        AND coalesce(conditions, char(123, 125)) = {conditions});
UPDATE streamld_capture_stale SET is_repairing = 1 WHERE stream = {stream};

{tenant_procedures}
{removal}
{clearing}
{triggers}

INSERT INTO streamld_create SELECT {stream} WHERE NOT {is_template};
INSERT INTO streamld_merge SELECT name FROM streamld_stream WHERE name BETWEEN {range} AND staged_count;
INSERT INTO streamld_promote
SELECT id FROM streamld_stream WHERE name BETWEEN {range} AND id IN (SELECT stream FROM streamld_attribute);

DELETE FROM streamld_capture_condition WHERE stream BETWEEN {range};
INSERT INTO streamld_capture
VALUES (
    {stream}, '{name}', {table_name}, {selection} || iif({has_conditions}, ' where', ''), iif({is_template}, NULL, ''),
    (SELECT position FROM streamld_deleted WHERE name = {stream}));
INSERT INTO streamld_capture_condition SELECT {stream}, {conditions} WHERE {has_conditions};

DELETE FROM streamld_capture_record WHERE stream BETWEEN {range};
INSERT INTO streamld_capture_record
SELECT stream, {given_name}, {selection}, {key_names}, {columns},
    (SELECT json_group_array(name) FROM pragma_table_xinfo({table_name}) WHERE name NOT IN (SELECT value FROM json_each({columns}))),
    {row_sql},
    triggers, definition, NULL, floor, random()
FROM streamld_capture_source
WHERE stream = {stream};

--- name: rule
UPDATE streamld_rule SET keep_latest = 1 WHERE {is_template} AND name BETWEEN {range};
INSERT INTO streamld_rule (is_prefix, name, age, guard_consumers, keep_latest)
VALUES ({is_template}, {low}, 86400, 0, 1)
ON CONFLICT (is_prefix, name) DO UPDATE SET keep_latest = 1;

--- name: scope
--- Fails if a script would publish more than the store remembers. It may remove only the conditions from the time when
--- it was printed.
CREATE TEMP TABLE streamld_capture_guard (
    selection CONSTRAINT "streamld: the stream has other columns now, so print this script again with --columns"
        CHECK ({sets_columns} OR selection = '*' OR selection IS NULL OR selection = {selection} AND NOT has_other_columns),
    lost CONSTRAINT "streamld: the stream has other conditions now, so print this script again with --where"
        CHECK (lost IS NULL AND ({sets_conditions} OR NOT {has_conditions} OR NOT has_other_columns)),
    has_other_columns
);
INSERT INTO streamld_capture_guard
VALUES (
    (SELECT selection FROM streamld_capture_record WHERE stream = {stream}),
    (SELECT key
     FROM (
         SELECT key, value FROM streamld_capture_condition, json_each(conditions) WHERE stream BETWEEN {range}
         EXCEPT SELECT key, value FROM json_each({conditions})
         EXCEPT SELECT key, value FROM json_each({former_conditions}))),
    EXISTS (SELECT 1 FROM streamld_capture_problems WHERE stream = {stream} AND problem = 'columns-changed'));
DROP TABLE streamld_capture_guard;

--- name: history
--- The command has checked the history only in its own database.
CREATE TEMP TABLE streamld_capture_guard (
    earlier CONSTRAINT "streamld: another table or column has filled these streams; choose another prefix, or withdraw its grants and run streamld capture with --drop-history"
        CHECK (earlier IS NULL)
);
INSERT INTO streamld_capture_guard
SELECT r.stream
FROM streamld_capture_record AS r
WHERE r.stream BETWEEN {range} AND r.stream NOT IN (SELECT stream FROM streamld_capture)
    AND {stream} NOT IN (SELECT stream FROM streamld_capture_record)
    AND EXISTS (SELECT 1 FROM streamld_stream WHERE name BETWEEN {range})
    AND (r.table_name <> {table_name} AND r.table_name IN (SELECT name FROM sqlite_master)
        OR {tenant_name} IN (SELECT value FROM json_each(r.columns) UNION SELECT value FROM json_each(r.hidden_columns))
        OR (SELECT moved FROM ({comparison})) > 0);
DROP TABLE streamld_capture_guard;

--- name: removal
--- Only a legacy capture has the table {name}_conflict.
UPDATE streamld_capture_record
SET table_name = coalesce((SELECT tbl_name FROM sqlite_master WHERE name = '{name}_insert'), table_name)
WHERE stream = {stream};
DROP TRIGGER IF EXISTS {name}_insert;
DROP TRIGGER IF EXISTS {name}_update;
DROP TRIGGER IF EXISTS {name}_update_key;
DROP TRIGGER IF EXISTS {name}_delete;
DROP TRIGGER IF EXISTS {name}_before_insert;
DROP TRIGGER IF EXISTS {name}_before_update;
DROP TRIGGER IF EXISTS streamld_capture_mark_{name};
DROP TABLE IF EXISTS {name}_replaced;
DROP TABLE IF EXISTS {name}_conflict;
DELETE FROM streamld_capture WHERE stream = {stream};

--- name: clearing
DELETE FROM streamld_capture_failure WHERE stream = {stream};
