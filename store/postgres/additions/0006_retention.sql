-- Rules that say how much of a stream is kept. Gateways apply them.
--   SELECT streamld.set_retention(prefix => 'orders.', count => 1000, age => 86400);
--   SELECT streamld.remove_retention(prefix => 'orders.');
--   SELECT * FROM streamld.retention;

-- By name, since the stream need not exist. age and expire_after are seconds, expire_at is milliseconds since 1970.
CREATE TABLE IF NOT EXISTS streamld.retention_rule (
    is_prefix boolean NOT NULL,
    name text COLLATE "C" NOT NULL,
    count bigint,
    age bigint,
    bytes bigint,
    expire_after bigint,
    expire_at bigint,
    guard_consumers boolean NOT NULL,
    PRIMARY KEY (is_prefix, name)
);

CREATE OR REPLACE VIEW streamld.retention AS
SELECT
    CASE WHEN NOT is_prefix THEN name END AS stream,
    CASE WHEN is_prefix THEN name END AS prefix,
    count, age, bytes, expire_after, expire_at, guard_consumers
FROM streamld.retention_rule;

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

-- Replaces the rule of that stream or prefix.
CREATE OR REPLACE FUNCTION streamld.set_retention(
    stream text DEFAULT NULL,
    prefix text DEFAULT NULL,
    count bigint DEFAULT NULL,
    age bigint DEFAULT NULL,
    bytes bigint DEFAULT NULL,
    expire_after bigint DEFAULT NULL,
    expire_at bigint DEFAULT NULL,
    guard_consumers boolean DEFAULT false
)
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    PERFORM streamld.check_scope(stream, prefix);
    IF least(count, age, bytes, expire_after, expire_at) < 0
        OR greatest(count, age, bytes, expire_after, expire_at) > 9007199254740991
    THEN
        RAISE EXCEPTION 'streamld: a limit must be a number from 0 to 2^53-1'
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF expire_at < 100000000000 THEN
        RAISE EXCEPTION 'streamld: expire_at is in milliseconds since 1970, not in seconds'
            USING ERRCODE = 'invalid_parameter_value';
    ELSIF prefix COLLATE "C" LIKE '%*' THEN
        RAISE EXCEPTION 'streamld: a prefix is no pattern; leave out the *'
            USING ERRCODE = 'invalid_parameter_value';
    END IF;
    INSERT INTO streamld.retention_rule (is_prefix, name, count, age, bytes, expire_after, expire_at, guard_consumers)
    VALUES (
        stream IS NULL, coalesce(stream, prefix), count, age, bytes, expire_after, expire_at,
        coalesce(guard_consumers, false)
    )
    ON CONFLICT (is_prefix, name) DO UPDATE
    SET count = excluded.count, age = excluded.age, bytes = excluded.bytes, expire_after = excluded.expire_after,
        expire_at = excluded.expire_at, guard_consumers = excluded.guard_consumers;
END
$$;

-- True if there was such a rule.
CREATE OR REPLACE FUNCTION streamld.remove_retention(stream text DEFAULT NULL, prefix text DEFAULT NULL)
RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    PERFORM streamld.check_scope(stream, prefix);
    DELETE FROM streamld.retention_rule
    WHERE is_prefix = (stream IS NULL) AND name = coalesce(stream, prefix) COLLATE "C";
    RETURN FOUND;
END
$$;
