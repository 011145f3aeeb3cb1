-- See store/schema_rule.hpp. Each row that is written gets a new stamp, and their sum is the version of all.
CREATE TABLE IF NOT EXISTS streamld_schema_rule (
    is_prefix INTEGER NOT NULL,
    name TEXT NOT NULL COLLATE BINARY,
    stamp INTEGER NOT NULL,
    is_enforced INTEGER NOT NULL,
    schema TEXT NOT NULL,
    PRIMARY KEY (is_prefix, name)
) WITHOUT ROWID;

-- The schemas for plain SQL. An INSERT replaces the schema of its stream or prefix:
--   INSERT INTO streamld_schemas (prefix, schema) VALUES ('orders.', '{"required":["id"]}');
DROP VIEW IF EXISTS streamld_schemas;

CREATE VIEW streamld_schemas (stream, prefix, schema, mode) AS
SELECT
    CASE is_prefix WHEN 0 THEN name END,
    CASE is_prefix WHEN 1 THEN name END,
    schema,
    CASE is_enforced WHEN 0 THEN 'count' ELSE 'enforce' END
FROM streamld_schema_rule;

-- Gateways find out whether it is JSON: where trusted_schema is off, SQLite 3.40 lets no trigger call json_valid().
CREATE TRIGGER streamld_schemas_insert INSTEAD OF INSERT ON streamld_schemas
BEGIN
    SELECT RAISE(ABORT, 'streamld: a rule is for a stream or for a prefix')
    WHERE (NEW.stream IS NULL) = (NEW.prefix IS NULL);
    SELECT RAISE(ABORT, 'streamld: the name must be at most 512 bytes of UTF-8 without control characters')
    FROM (SELECT coalesce(NEW.stream, NEW.prefix) AS name)
    WHERE typeof(name) <> 'text'
        OR length(CAST(name AS BLOB)) > 512
        OR instr(CAST(name AS BLOB), x'00') > 0
        OR (name GLOB '*[^ -~]*' AND EXISTS (
            SELECT 1
            FROM streamld_position
            WHERE n <= length(name)
                AND (unicode(substr(name, n, 1)) < 32
                    OR unicode(substr(name, n, 1)) BETWEEN 127 AND 159
                    OR (CAST(char(unicode(substr(name, n, 1))) AS BLOB) <> CAST(substr(name, n, 1) AS BLOB)
                        AND CAST(substr(name, n, 1) AS BLOB) NOT IN (x'EFBFBE', x'EFBFBF')))));
    SELECT RAISE(ABORT, 'streamld: the stream name must not be empty, "." or ".."')
    WHERE NEW.stream IN ('', '.', '..');
    SELECT RAISE(ABORT, 'streamld: a prefix is no pattern; leave out the *')
    WHERE NEW.prefix GLOB '*[*]';
    SELECT RAISE(ABORT, 'streamld: a schema is JSON text of at most 256 KiB')
    WHERE typeof(NEW.schema) NOT IN ('text', 'blob')
        OR length(CAST(NEW.schema AS BLOB)) > 262144
        OR instr(CAST(NEW.schema AS BLOB), x'00') > 0;
    SELECT RAISE(ABORT, 'streamld: mode must be enforce, count or NULL')
    WHERE NEW.mode NOT IN ('enforce', 'count');

    DELETE FROM streamld_schema_rule
    WHERE is_prefix = (NEW.stream IS NULL) AND name = coalesce(NEW.stream, NEW.prefix);

    INSERT INTO streamld_schema_rule (is_prefix, name, stamp, is_enforced, schema)
    VALUES (
        NEW.stream IS NULL, coalesce(NEW.stream, NEW.prefix),
        random() >> 24, NEW.mode IS NOT 'count', CAST(NEW.schema AS TEXT));
END;

CREATE TRIGGER streamld_schemas_update INSTEAD OF UPDATE ON streamld_schemas
BEGIN
    DELETE FROM streamld_schema_rule
    WHERE is_prefix = (OLD.stream IS NULL) AND name = coalesce(OLD.stream, OLD.prefix);

    INSERT INTO streamld_schemas (stream, prefix, schema, mode)
    VALUES (NEW.stream, NEW.prefix, NEW.schema, NEW.mode);
END;

CREATE TRIGGER streamld_schemas_delete INSTEAD OF DELETE ON streamld_schemas
BEGIN
    DELETE FROM streamld_schema_rule
    WHERE is_prefix = (OLD.stream IS NULL) AND name = coalesce(OLD.stream, OLD.prefix);
END;
