--- The printed scripts, and the checks that can refuse them.
--- capture_script fills the sections of this file, and omits the lines that begin with three dashes.

--- name: guard
--- Each check inserts one row, and fails if one of its values is true.
DROP TABLE IF EXISTS temp.streamld_capture_guard;
CREATE TEMP TABLE streamld_capture_guard (
    other_format CONSTRAINT "streamld: this script requires a store in format 2" CHECK (NOT other_format),
    other_table CONSTRAINT "streamld: the stream already captures another table" CHECK (NOT other_table),
    overlap CONSTRAINT "streamld: the capture overlaps another one" CHECK (NOT overlap),
    used_prefix CONSTRAINT "streamld: the prefix already has streams" CHECK (NOT used_prefix),
    other_columns CONSTRAINT "streamld: the stream has other columns now, so print this script again with --columns" CHECK (NOT other_columns),
    other_conditions CONSTRAINT "streamld: the stream has other conditions now, so print this script again with --where" CHECK (NOT other_conditions),
    other_history CONSTRAINT "streamld: another table or column has filled these streams; choose another prefix, or withdraw its grants and run streamld capture with --drop-history" CHECK (NOT other_history),
    other_tenants CONSTRAINT "streamld: published rows would change their tenant; check the table, and run streamld capture" CHECK (NOT other_tenants),
    failed CONSTRAINT "streamld: the script has failed, and the transaction was rolled back" CHECK (NOT failed)
);

--- name: begin
--- The update takes the write lock. After a read, SQLite would not wait for it. Without the lock, no row is inserted.
-- The client needs a busy timeout, as in: sqlite3 -bail -cmd '.timeout 5000' FILE
SAVEPOINT streamld_capture;
{guard}
UPDATE streamld_meta SET value = value WHERE key = 'schema_version';
INSERT INTO streamld_capture_guard (other_format)
SELECT is_other FROM (SELECT (SELECT CAST(value AS INTEGER) FROM streamld_meta WHERE key = 'schema_version') IS NOT 2 AS is_other)
WHERE is_other OR changes();

--- name: end
-- Undoes the script if the client has continued after a failed check.
INSERT OR ROLLBACK INTO streamld_capture_guard (failed) SELECT count(*) < {check_count} FROM streamld_capture_guard;
DROP TABLE IF EXISTS temp.streamld_capture_guard;
RELEASE streamld_capture;

--- name: check_scope
--- Fails if a script would publish more than the store remembers. It may remove only the conditions from the time when
--- it was printed. The last value fails if the table or a column is missing.
INSERT INTO streamld_capture_guard (other_columns, other_conditions, failed)
SELECT
    NOT {sets_columns}
        AND (SELECT selection <> '*' AND (selection <> {selection} OR is_changed) FROM streamld_capture_record WHERE stream = {stream})
        OR EXISTS (
            SELECT 1
            FROM streamld_meta
            WHERE key IN (SELECT {hidden_prefix} || value FROM json_each({columns})) AND CAST(value AS INTEGER) > {chosen_at}),
    NOT {sets_conditions} AND {has_conditions} AND is_changed OR EXISTS (
        SELECT key, value FROM streamld_capture_condition, json_each(conditions) WHERE stream BETWEEN {range}
        EXCEPT SELECT key, value FROM json_each({conditions})
        EXCEPT SELECT key, value FROM json_each({former_conditions})),
    (SELECT {key} || {payload} FROM {table} AS t LIMIT 0)
FROM (SELECT count(*) AS is_changed FROM streamld_capture_problems WHERE stream = {stream} AND problem = 'columns-changed');

--- name: drop_history
--- The effect of keep_current_rows() in store/capture/history.cpp. A gateway removes the events that this hides.
-- Deletes the earlier events, and keeps only the current rows.
UPDATE streamld_stream AS s
SET kept_after = nullif(coalesce(kept_after, horizon), head), horizon = head,
    has_trimmed_snapshot = has_trimmed_snapshot
        OR EXISTS (SELECT 1 FROM streamld_event WHERE is_snapshot = 1 AND id > (s.id << 40) + s.horizon AND id <= (s.id << 40) + s.head),
    purged_through = max(purged_through, coalesce((SELECT max(sequence) FROM streamld_latest WHERE stream = s.name AND deleted), 0))
WHERE name BETWEEN {range};
INSERT OR IGNORE INTO streamld_meta SELECT 'sweep.' || id, id FROM streamld_stream WHERE name BETWEEN {range};

--- name: check_tenants
--- The command has checked the tenants only in its own database.
INSERT INTO streamld_capture_guard (other_history, other_tenants)
SELECT
    NOT is_remembered AND EXISTS (SELECT 1 FROM streamld_stream WHERE name BETWEEN {range}) AND EXISTS (
        SELECT 1
        FROM streamld_capture_record AS r
        WHERE r.stream BETWEEN {range} AND r.stream NOT IN (SELECT stream FROM streamld_capture)
            AND (r.table_name <> {table_name} AND r.table_name IN (SELECT name FROM sqlite_master)
                OR {tenant_name} IN (SELECT value FROM json_each(r.columns) UNION SELECT value FROM json_each(r.hidden_columns))
                OR moved > 0)),
    is_remembered AND moved > iif({sets_columns}, stayed, 0) AND NOT EXISTS (
        SELECT 1
        FROM streamld_capture_record
        JOIN streamld_meta ON key = 'capture_removed:' || stream
        WHERE stream = {stream} AND table_name = {table_name})
FROM (SELECT count(*) AS is_remembered FROM streamld_capture_record WHERE stream = {stream}), (
{comparison});
