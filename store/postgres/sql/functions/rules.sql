-- Setting retention rules and JSON Schemas.

CREATE OR REPLACE FUNCTION streamld.check_scope(p_stream text, p_prefix text)
RETURNS void
LANGUAGE plpgsql IMMUTABLE
AS $$
BEGIN
    IF num_nonnulls(p_stream, p_prefix) <> 1 THEN
        RAISE EXCEPTION 'streamld: a rule has either a stream or a prefix'
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF p_stream COLLATE "C" IN ('.', '..') THEN
        RAISE EXCEPTION 'streamld: the stream name must not be "." or ".."'
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF p_stream IS NOT NULL THEN
        PERFORM streamld.check_name('stream name', p_stream);
    ELSIF octet_length(p_prefix) > 0 THEN
        PERFORM streamld.check_name('prefix', p_prefix);
    END IF;
END
$$;

CREATE OR REPLACE FUNCTION streamld.set_retention(
    stream text DEFAULT NULL,
    prefix text DEFAULT NULL,
    count bigint DEFAULT NULL,
    age bigint DEFAULT NULL,
    bytes bigint DEFAULT NULL,
    expire_after bigint DEFAULT NULL,
    expire_at bigint DEFAULT NULL,
    guard_consumers boolean DEFAULT true,
    keep_latest boolean DEFAULT false,
    keep_from_snapshot boolean DEFAULT false,
    tombstone_age bigint DEFAULT NULL,
    close_after bigint DEFAULT NULL
)
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    PERFORM streamld.check_scope(stream, prefix);
    IF least(count, age, bytes, expire_after, expire_at, tombstone_age, close_after) < 0
        OR greatest(count, age, bytes, expire_after, expire_at, tombstone_age, close_after) > 9007199254740991
    THEN
        RAISE EXCEPTION 'streamld: a limit must be a number from 0 to 2^53-1'
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF close_after = 0 THEN
        RAISE EXCEPTION 'streamld: close_after must be at least 1'
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF expire_at < 100000000000 THEN
        RAISE EXCEPTION 'streamld: expire_at is in milliseconds since 1970, not in seconds'
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF prefix COLLATE "C" LIKE '%*' THEN
        RAISE EXCEPTION 'streamld: a prefix is not a pattern; leave out the *'
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
    INSERT INTO streamld.retention_rule (
        is_prefix, name, count, age, bytes, expire_after, expire_at, guard_consumers, keep_latest, keep_from_snapshot,
        tombstone_age, close_after
    )
    VALUES (
        stream IS NULL, coalesce(stream, prefix), count, age, bytes, expire_after, expire_at,
        coalesce(guard_consumers, true), coalesce(keep_latest, false), coalesce(keep_from_snapshot, false), tombstone_age,
        close_after
    )
    ON CONFLICT (is_prefix, name) DO UPDATE
    SET count = excluded.count, age = excluded.age, bytes = excluded.bytes, expire_after = excluded.expire_after,
        expire_at = excluded.expire_at, guard_consumers = excluded.guard_consumers, keep_latest = excluded.keep_latest,
        keep_from_snapshot = excluded.keep_from_snapshot, tombstone_age = excluded.tombstone_age,
        close_after = excluded.close_after;
END
$$;

CREATE OR REPLACE FUNCTION streamld.remove_retention(stream text DEFAULT NULL, prefix text DEFAULT NULL)
RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    PERFORM streamld.check_scope(stream, prefix);
    DELETE FROM streamld.retention_rule
    WHERE is_prefix = (stream IS NULL) AND name = coalesce(stream, prefix) COLLATE "C";
    RETURN FOUND;
END
$$;

-- Accepts any text as a schema, as SQLite does, so that every export can be imported.
CREATE OR REPLACE FUNCTION streamld.set_schema(
    stream text DEFAULT NULL,
    prefix text DEFAULT NULL,
    schema text DEFAULT NULL,
    mode text DEFAULT 'enforce'
)
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    PERFORM streamld.check_scope(stream, prefix);
    IF prefix COLLATE "C" LIKE '%*' THEN
        RAISE EXCEPTION 'streamld: a prefix is not a pattern; leave out the *'
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF schema IS NULL OR octet_length(schema) > 262144 THEN
        RAISE EXCEPTION 'streamld: a schema is JSON text of at most 256 KiB'
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF mode NOT IN ('enforce', 'count') THEN
        RAISE EXCEPTION 'streamld: mode must be enforce, count or NULL'
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
    INSERT INTO streamld.schema_rule (is_prefix, name, is_enforced, schema)
    VALUES (stream IS NULL, coalesce(stream, prefix), mode IS DISTINCT FROM 'count', schema)
    ON CONFLICT (is_prefix, name) DO UPDATE
    SET stamp = excluded.stamp, is_enforced = excluded.is_enforced, schema = excluded.schema;
END
$$;

CREATE OR REPLACE FUNCTION streamld.remove_schema(stream text DEFAULT NULL, prefix text DEFAULT NULL)
RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    PERFORM streamld.check_scope(stream, prefix);
    DELETE FROM streamld.schema_rule
    WHERE is_prefix = (stream IS NULL) AND name = coalesce(stream, prefix) COLLATE "C";
    RETURN FOUND;
END
$$;
