-- What the store remembers of each capture. These tables are not part of the storage format: `streamld capture` creates
-- them.

--   name         the prefix of the names of the capture's triggers
--   selection    the value of --columns, with a suffix if the capture has conditions
--   definition   NULL if `stream` is a template, and otherwise empty except for a legacy capture
--                (store/README.md)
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
--   table_name   the name that the command was given, whereas that of streamld_capture follows a rename
--   row_sql      the part of the triggers that names the published columns, which RENAME COLUMN rewrites
--   root_page    set only by earlier scripts
--   generation   changes with each installation
-- `triggers`, `definition` and `floor` have the values of streamld_capture_source at that time.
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

-- The reasons for a repair, until it ends. With is_repairing, the triggers work again, but the stream is not complete yet.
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
