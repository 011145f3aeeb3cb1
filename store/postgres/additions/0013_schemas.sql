-- JSON Schemas, which gateways apply to what is published through them.
--   SELECT streamld.set_schema(prefix => 'orders.', schema => '{"required":["id"]}');
--   SELECT streamld.remove_schema(prefix => 'orders.');
--   SELECT * FROM streamld.schemas;

-- Each row that is written gets a new stamp, and their sum is the version of all.
CREATE TABLE IF NOT EXISTS streamld.schema_rule (
    is_prefix boolean NOT NULL,
    name text COLLATE "C" NOT NULL,
    stamp bigint NOT NULL DEFAULT hashtextextended(gen_random_uuid()::text, 0) >> 24,
    is_enforced boolean NOT NULL,
    schema text NOT NULL,
    PRIMARY KEY (is_prefix, name)
);

CREATE OR REPLACE VIEW streamld.schemas AS
SELECT
    CASE WHEN NOT is_prefix THEN name END AS stream,
    CASE WHEN is_prefix THEN name END AS prefix,
    schema,
    CASE WHEN is_enforced THEN 'enforce' ELSE 'count' END AS mode
FROM streamld.schema_rule;

-- Replaces the schema of that stream or prefix. It takes any text, as SQLite does, so that each export can be imported.
CREATE OR REPLACE FUNCTION streamld.set_schema(
    stream text DEFAULT NULL,
    prefix text DEFAULT NULL,
    schema text DEFAULT NULL,
    mode text DEFAULT 'enforce'
)
RETURNS void
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    PERFORM streamld.check_scope(stream, prefix);
    IF prefix COLLATE "C" LIKE '%*' THEN
        RAISE EXCEPTION 'streamld: a prefix is no pattern; leave out the *'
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

-- True if there was such a schema.
CREATE OR REPLACE FUNCTION streamld.remove_schema(stream text DEFAULT NULL, prefix text DEFAULT NULL)
RETURNS boolean
LANGUAGE plpgsql SECURITY DEFINER
SET search_path = pg_catalog, pg_temp
AS $$
BEGIN
    PERFORM streamld.check_scope(stream, prefix);
    DELETE FROM streamld.schema_rule
    WHERE is_prefix = (stream IS NULL) AND name = coalesce(stream, prefix) COLLATE "C";
    RETURN FOUND;
END
$$;

-- Owner and rights as in 0012.
DO $$
DECLARE
    keeper regrole := (SELECT relowner FROM pg_class WHERE oid = 'streamld.stream_head'::regclass);
    part text;
    given record;
BEGIN
    FOREACH part IN ARRAY ARRAY[
        'TABLE streamld.schema_rule', 'VIEW streamld.schemas', 'FUNCTION streamld.set_schema',
        'FUNCTION streamld.remove_schema'
    ] LOOP
        EXECUTE format('ALTER %s OWNER TO %s', part, keeper);
    END LOOP;
    REVOKE ALL ON FUNCTION streamld.set_schema, streamld.remove_schema FROM PUBLIC;

    FOR given IN
        SELECT r.rights, CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END AS role
        FROM (
            VALUES
                ('SELECT', 'events', 'SELECT ON streamld.schemas'),
                ('SELECT', 'stream_head', 'SELECT ON streamld.schema_rule'),
                ('UPDATE', 'stream_head', 'EXECUTE ON FUNCTION streamld.set_schema, streamld.remove_schema')
        ) AS r (who_may, on_table, rights)
        JOIN pg_class AS c ON c.oid = ('streamld.' || r.on_table)::regclass
        CROSS JOIN aclexplode(c.relacl) AS a
        WHERE a.privilege_type = r.who_may AND a.grantee <> keeper
    LOOP
        EXECUTE format('GRANT %s TO %s', given.rights, given.role);
    END LOOP;
END
$$;
