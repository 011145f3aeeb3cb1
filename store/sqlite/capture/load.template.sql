--- Comparing one table with its streams.
--- capture_script fills the sections of this file, and omits the lines that begin with three dashes.

--- name: load
-- Publishes the differences between the stream and the table.
INSERT INTO {procedure}
SELECT {template}stream, key, NULL
FROM (
    SELECT stream, key FROM streamld_latest WHERE stream BETWEEN {range} AND NOT deleted
    EXCEPT SELECT {row_stream}, {key} FROM {table} AS t);

INSERT INTO {procedure}
SELECT {template}{row_stream}, {key}, {payload}
FROM {table} AS t;

DELETE FROM streamld_capture_stale WHERE stream = {stream};

--- name: newest
--- The clauses that select the newest readable event `e` of the stream and the key in the row `k`.
        FROM streamld_stream AS s, streamld_event AS e
        WHERE s.name = k.stream AND e.id = (
            SELECT n.id
            FROM streamld_event AS n
            WHERE n.id >> 40 = +s.id AND n.key = k.key AND +n.id > (s.id << 40) + coalesce(s.kept_after, s.horizon)
            ORDER BY n.id DESC
            LIMIT 1)

--- name: generation
--- Returns no row if the capture was removed or replaced, or if a migration has broken it again.
SELECT generation
FROM streamld_capture
JOIN streamld_capture_record AS r USING (stream)
LEFT JOIN streamld_capture_condition USING (stream)
WHERE stream = {stream} AND r.row_sql = {row_sql} AND coalesce(conditions, char(123, 125)) = {conditions}
    AND NOT EXISTS (SELECT 1 FROM streamld_capture_fault WHERE stream = {stream})

--- name: find_removed
SELECT stream, key, sequence
FROM streamld_latest
WHERE stream BETWEEN {range} AND NOT deleted
    AND stream || char(1) || key NOT IN (SELECT coalesce({row_stream} || char(1) || {key}, '') FROM {table} AS t)

--- name: publish_removed
--- A key's text cannot be looked up in the table, so a newer event shows that its row is back. A row that comes back
--- unchanged has no such event, and publish_changed restores it.
INSERT INTO {procedure}
SELECT {template}k.stream, k.key, NULL
FROM streamld_difference AS k
WHERE k._rowid_ = ?1 AND k.sequence = (SELECT e.id & 1099511627775 {newest})

--- name: find_changed
SELECT {key_columns}
FROM {table} AS t
WHERE {row_stream} IS NOT NULL
    AND {payload} IS NOT (SELECT (SELECT e.payload {newest}) FROM (SELECT {row_stream} AS stream, {key} AS key) AS k)

--- name: publish_changed
INSERT INTO {procedure}
VALUES (
    {template}(SELECT {noted_stream} FROM streamld_difference AS c WHERE c._rowid_ = ?1),
    (SELECT {noted_key} FROM streamld_difference AS c WHERE c._rowid_ = ?1),
    (SELECT {payload} FROM streamld_difference AS c CROSS JOIN {table} AS t WHERE c._rowid_ = ?1 AND {is_noted}))

--- name: comparison
--- Returns the members of row_comparison. A closed stream keeps the rows that have left it, so a key can be in two streams.
    SELECT total(is_published), total(is_selected), total(stays) AS stayed, total(NOT stays) AS moved, total(is_unchanged)
    FROM (
        SELECT count(old_stream) > 0 AS is_published, max(is_selected) AS is_selected, max(is_unchanged) AS is_unchanged,
            max(new_stream) IN (min(old_stream), max(old_stream)) AS stays
        FROM (
            SELECT key, stream AS old_stream, NULL AS new_stream, 0 AS is_selected, 0 AS is_unchanged
            FROM streamld_latest
            WHERE stream BETWEEN {range} AND NOT deleted
            UNION ALL
            SELECT CAST({key} AS TEXT), NULL, coalesce({tenant_stream}, ''), {row_stream} IS NOT NULL, {is_unchanged}
            FROM {table} AS t)
        GROUP BY key)

--- name: is_unchanged
--- Whether the stream has the values of the row `t`. The published row can have further members.
(SELECT iif(old_row = new_row, 1, iif(json_valid(old_row) AND json_valid(new_row),
    NOT EXISTS (SELECT {member} FROM json_each(new_row) EXCEPT SELECT {member} FROM json_each(old_row)), 0))
FROM (
    SELECT (SELECT CAST(e.payload AS TEXT) {newest}) AS old_row,
        replace(replace(replace({payload}, char(9), '\t'), char(10), '\n'), char(13), '\r') AS new_row
    FROM (SELECT {row_stream} AS stream, {key} AS key) AS k
    LIMIT 1 OFFSET 0))

--- name: member
--- A change of a column's type can turn 1 into "1" or 1.0.
key, iif(CAST(value AS NUMERIC) = value, CAST(value AS NUMERIC), value)

--- name: published_members
--- Joins each row `t` with the members `m` of its published version, whether or not it still meets the conditions.
FROM {table} AS t
CROSS JOIN json_each((
    SELECT (SELECT iif(json_valid(CAST(e.payload AS TEXT)), CAST(e.payload AS TEXT), NULL) {newest})
    FROM (SELECT {tenant_stream} AS stream, {key} AS key) AS k)) AS m
