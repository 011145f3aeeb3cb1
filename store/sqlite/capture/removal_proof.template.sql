--- Proving that the table of a removed capture has not been rebuilt or altered.
--- capture_script fills the sections of this file, and omits the lines that begin with three dashes.
---
--- The key `capture_removed:STREAM` of streamld_meta is such a proof while its value equals the schema's stamp. Installing
--- or removing any capture changes the stamp too, so these transactions begin with expire_proofs and end with renew_proofs.

--- name: schema_stamp
--- A restored dump counts its versions from the start, so the version alone could match by chance.
(SELECT schema_version || ' ' || (SELECT sum(rowid * (rootpage + length(sql))) FROM sqlite_master) FROM pragma_schema_version)

--- name: expire_proofs
DELETE FROM streamld_meta WHERE key GLOB 'capture_removed:*' AND value <> {schema_stamp};

--- name: renew_proofs
UPDATE streamld_meta SET value = {schema_stamp} WHERE key GLOB 'capture_removed:*';

--- name: save_proof
--- The triggers must still name the remembered columns, and precede their mark; see streamld_capture_source.
REPLACE INTO streamld_meta (key, value)
SELECT 'capture_removed:' || stream, ''
FROM streamld_capture_record AS r, sqlite_master AS g, sqlite_master AS mark
WHERE stream = {stream} AND g.name = '{name}_insert' AND mark.name = 'streamld_capture_mark_{name}'
    AND g.rowid < mark.rowid AND instr(g.sql, r.row_sql)
    AND stream NOT IN (SELECT stream FROM streamld_capture_stale WHERE problem = 'columns-changed');
