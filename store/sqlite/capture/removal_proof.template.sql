--- Proving that the table of a removed capture has not been rebuilt or altered.
--- capture_script fills the sections of this file, and omits the lines that begin with three dashes.
---
--- The key `capture_removed:STREAM` of streamld_meta is such a proof; see schema/schema_stamp.hpp.

--- name: save_proof
--- The triggers must still name the remembered columns, and precede their mark; see streamld_capture_source.
REPLACE INTO streamld_meta (key, value)
SELECT 'capture_removed:' || stream, ''
FROM streamld_capture_record AS r, sqlite_master AS g, sqlite_master AS mark
WHERE stream = {stream} AND g.name = '{name}_insert' AND mark.name = 'streamld_capture_mark_{name}'
    AND g.rowid < mark.rowid AND instr(g.sql, r.row_sql)
    AND stream NOT IN (SELECT stream FROM streamld_capture_stale WHERE problem = 'columns-changed');
