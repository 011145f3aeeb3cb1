--- Installing and removing one capture.
--- capture_script fills the sections of this file, and omits the lines that begin with three dashes.

--- name: install
INSERT INTO streamld_capture_guard (other_table, overlap, used_prefix)
VALUES (
    (SELECT NOT {moves} AND tbl_name <> {table_name} COLLATE NOCASE FROM sqlite_master WHERE name = '{name}_insert'),
    (SELECT 1
     FROM streamld_capture
     WHERE stream <> {stream}
         AND (stream BETWEEN {range} OR definition IS NULL AND instr({low}, substr(stream, 1, instr(stream, char(123)) - 1)) = 1)),
    (SELECT 1
     FROM streamld_stream
     WHERE {is_template} AND name BETWEEN {range}
         AND NOT EXISTS (SELECT 1 FROM streamld_capture WHERE stream = {stream} AND definition IS NULL)
         AND NOT EXISTS (SELECT 1 FROM streamld_retention WHERE prefix = {low} AND keep_latest)));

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

DELETE FROM streamld_meta WHERE key = 'capture_removed:' || {stream};
{hidden_columns}
{begin_drop}{finish_drop}
DELETE FROM streamld_capture_record WHERE stream BETWEEN {range};
INSERT INTO streamld_capture_record
SELECT stream, {given_name}, {selection}, {key_names}, {columns},
    (SELECT json_group_array(name) FROM pragma_table_xinfo({table_name}) WHERE name NOT IN (SELECT value FROM json_each({columns}))),
    {row_sql},
    triggers, definition, NULL, floor, random()
FROM streamld_capture_source
WHERE stream = {stream};

--- name: hidden_columns
--- Records when each column was hidden, unless the key or the stream's name still shows it; see streamld_capture_protect_columns.
DELETE FROM streamld_meta WHERE key IN (SELECT {hidden_prefix} || value FROM json_each({columns}));
INSERT OR IGNORE INTO streamld_meta (key, value)
SELECT {hidden_prefix} || name, '{chosen_at}'
FROM pragma_table_xinfo({table_name})
WHERE {sets_columns} AND name IN (
    SELECT value FROM streamld_capture_record, json_each(columns) WHERE stream = {stream}
    EXCEPT SELECT value FROM json_each({columns})
    EXCEPT SELECT value FROM json_each({key_names}));

--- name: begin_drop
REPLACE INTO streamld_meta (key, value) VALUES ('capture_dropping:' || {stream}, '1');

--- name: finish_drop
DELETE FROM streamld_meta WHERE key = 'capture_dropping:' || {stream};

--- name: rule_guard
--- Earlier releases saved the default rule without the guard. The key makes this run once, so that a later opt-out stays.
--- It precedes the installation, because the rule of a new capture is somebody else's.
UPDATE streamld_rule
SET guard_consumers = 1
WHERE is_prefix = {is_template} AND name = {low} AND age = 86400 AND keep_latest AND NOT keep_from_snapshot
    AND coalesce(count, bytes, expire_after, expire_at, tombstone_age, close_after) IS NULL
    AND {stream} IN (SELECT stream FROM streamld_capture UNION ALL SELECT stream FROM streamld_capture_record)
    AND NOT EXISTS (SELECT 1 FROM streamld_meta WHERE key = 'capture_guarded:' || {low});
INSERT OR IGNORE INTO streamld_meta (key, value) VALUES ('capture_guarded:' || {low}, '1');

--- name: rule
--- keep_latest protects the rows after the capture is removed, and marks the prefix as a capture's.
INSERT INTO streamld_rule (is_prefix, name, age, guard_consumers, keep_latest)
VALUES ({is_template}, {low}, 86400, 1, 1)
ON CONFLICT (is_prefix, name) DO UPDATE SET keep_latest = 1;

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
