--- The triggers of one captured table.
--- capture_script fills the sections of this file, and omits the lines that begin with three dashes.

--- name: triggers
--- An update compiles only the triggers whose columns it sets. The newer trigger fires first. Its
--- condition matters after the removal script of a legacy capture, which does not drop it.
{conflict_objects}
CREATE TRIGGER {name}_insert AFTER INSERT ON {table}
BEGIN
{publish_replaced}
{publish_new}
END;

CREATE TRIGGER {name}_update AFTER UPDATE{of_published} ON {table}
BEGIN
{publish_updated}
END;

CREATE TRIGGER {name}_update_key AFTER UPDATE{of_unique} ON {table}
WHEN {stream} IN (SELECT stream FROM streamld_capture)
BEGIN
{publish_replaced}
{publish_old}
{publish_first}
END;

CREATE TRIGGER {name}_delete AFTER DELETE ON {table}
BEGIN
{publish_old}
END;

CREATE TRIGGER streamld_capture_mark_{name} AFTER UPDATE OF name ON streamld_capture
BEGIN
    SELECT 1;
END;

--- name: old
--- These read the table instead of trusting OLD and NEW, because another trigger may have run first
--- and changed the row again.
    INSERT INTO {procedure}
    VALUES (
        {template}iif(EXISTS (SELECT 1 FROM {table} AS t WHERE {is_old}), NULL, {old_stream}),
        {old_key}, NULL);

--- name: new
    INSERT INTO {procedure}
    VALUES ({template}{new_stream}, {new_key}, (
        SELECT {payload}
        FROM {table} AS t
        WHERE {is_new}));

--- name: first
    INSERT INTO {procedure}
    SELECT {template}{new_stream}, {new_key}, {payload}
    FROM {table} AS t
    WHERE {is_new} AND {new_stream} NOT IN (SELECT name FROM streamld_stream);

--- name: conflict
--- A noted row survives if the statement ignores or updates it, so only the newest notes are kept.
--- A write cannot simply clear them, because it may be nested in a REPLACE that is still under way.
-- The keys of the rows that REPLACE may be about to delete.
CREATE TABLE {name}_replaced ({key_columns});

CREATE TRIGGER {name}_before_insert BEFORE INSERT ON {table}
BEGIN
{note_for_insert}
    DELETE FROM {name}_replaced WHERE _rowid_ <= (SELECT max(_rowid_) FROM {name}_replaced) - {notes_max};
END;

CREATE TRIGGER {name}_before_update BEFORE UPDATE{of_unique} ON {table}
BEGIN
{note_for_update}
    DELETE FROM {name}_replaced WHERE _rowid_ <= (SELECT max(_rowid_) FROM {name}_replaced) - {notes_max};
END;

--- name: note
    INSERT INTO {name}_replaced
    SELECT {key_columns} FROM {table} AS t
    WHERE {is_conflict}

--- name: replaced
    INSERT INTO {procedure}
    SELECT {template}{noted_stream}, {noted_key}, NULL
    FROM {name}_replaced AS c
    WHERE NOT EXISTS (SELECT 1 FROM {table} AS t WHERE {is_noted});
    DELETE FROM {name}_replaced WHERE _rowid_ IN (
        SELECT _rowid_ FROM {name}_replaced AS c WHERE NOT EXISTS (SELECT 1 FROM {table} AS t WHERE {is_noted}));

--- name: note_other
--- An update does not conflict with the row that it changes.
{note}
        AND ({is_old}) IS NOT 1
