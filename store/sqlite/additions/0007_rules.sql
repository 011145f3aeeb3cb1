-- What programs note about a stream, by the stream's id.
CREATE TABLE IF NOT EXISTS streamld_attribute (
    stream INTEGER NOT NULL,
    name TEXT NOT NULL COLLATE BINARY,
    value TEXT NOT NULL,
    PRIMARY KEY (stream, name)
) WITHOUT ROWID;

-- See store/retention.hpp.
CREATE TABLE IF NOT EXISTS streamld_rule (
    is_prefix INTEGER NOT NULL,
    name TEXT NOT NULL COLLATE BINARY,
    count INTEGER,
    age INTEGER,
    bytes INTEGER,
    expire_after INTEGER,
    expire_at INTEGER,
    guard_consumers INTEGER NOT NULL,
    PRIMARY KEY (is_prefix, name)
) WITHOUT ROWID;

-- The rules for plain SQL. An INSERT replaces the rule of its stream or prefix:
--   INSERT INTO streamld_retention (prefix, age) VALUES ('logs.', 86400);
DROP VIEW IF EXISTS streamld_retention;

CREATE VIEW streamld_retention (stream, prefix, count, age, bytes, expire_after, expire_at, guard_consumers) AS
SELECT
    CASE is_prefix WHEN 0 THEN name END,
    CASE is_prefix WHEN 1 THEN name END,
    count, age, bytes, expire_after, expire_at, guard_consumers
FROM streamld_rule;

CREATE TRIGGER streamld_retention_insert INSTEAD OF INSERT ON streamld_retention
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
    -- Some drivers bind every number as a floating-point number.
    SELECT RAISE(ABORT, 'streamld: a limit must be NULL or a whole number from 0 to 2^53-1')
    FROM (
        SELECT NEW.count AS given
        UNION ALL SELECT NEW.age
        UNION ALL SELECT NEW.bytes
        UNION ALL SELECT NEW.expire_after
        UNION ALL SELECT NEW.expire_at)
    WHERE typeof(given) IN ('text', 'blob')
        OR given <> CAST(given AS INTEGER)
        OR given NOT BETWEEN 0 AND 9007199254740991;
    SELECT RAISE(ABORT, 'streamld: expire_at is in milliseconds since 1970, not in seconds')
    WHERE NEW.expire_at < 100000000000;
    SELECT RAISE(ABORT, 'streamld: a prefix is no pattern; leave out the *')
    WHERE NEW.prefix GLOB '*[*]';
    SELECT RAISE(ABORT, 'streamld: guard_consumers must be 0, 1 or NULL')
    WHERE NEW.guard_consumers NOT IN (0, 1);

    DELETE FROM streamld_rule
    WHERE is_prefix = (NEW.stream IS NULL) AND name = coalesce(NEW.stream, NEW.prefix);

    INSERT INTO streamld_rule (is_prefix, name, count, age, bytes, expire_after, expire_at, guard_consumers)
    VALUES (
        NEW.stream IS NULL, coalesce(NEW.stream, NEW.prefix),
        NEW.count, NEW.age, NEW.bytes, NEW.expire_after, NEW.expire_at, coalesce(NEW.guard_consumers, 0));
END;

CREATE TRIGGER streamld_retention_update INSTEAD OF UPDATE ON streamld_retention
BEGIN
    DELETE FROM streamld_rule
    WHERE is_prefix = (OLD.stream IS NULL) AND name = coalesce(OLD.stream, OLD.prefix);

    INSERT INTO streamld_retention (stream, prefix, count, age, bytes, expire_after, expire_at, guard_consumers)
    VALUES (
        NEW.stream, NEW.prefix, NEW.count, NEW.age, NEW.bytes, NEW.expire_after, NEW.expire_at, NEW.guard_consumers);
END;

CREATE TRIGGER streamld_retention_delete INSTEAD OF DELETE ON streamld_retention
BEGIN
    DELETE FROM streamld_rule
    WHERE is_prefix = (OLD.stream IS NULL) AND name = coalesce(OLD.stream, OLD.prefix);
END;
