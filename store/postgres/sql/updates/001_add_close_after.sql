-- Adds close_after to the view `retention` and to set_retention(), unless they have it.
DO $$
DECLARE
    old pg_proc;
    statements text[];
    statement text;
BEGIN
    SELECT * INTO old
    FROM pg_proc
    WHERE pronamespace = 'streamld'::regnamespace AND proname = 'set_retention' AND pronargs = 11;
    IF NOT FOUND THEN
        RETURN;
    END IF;

    -- Functions with a SQL-standard body refer to the old function by OID, and must be redefined.
    statements := ARRAY(
        SELECT pg_get_functiondef(objid)
        FROM pg_depend
        WHERE classid = 'pg_proc'::regclass AND refclassid = classid AND refobjid = old.oid
        UNION
        SELECT format('GRANT EXECUTE ON FUNCTION streamld.set_retention TO %s %s',
            coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'), CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END)
        FROM aclexplode(coalesce(old.proacl, acldefault('f', old.proowner))));
    EXECUTE format('ALTER FUNCTION %s RENAME TO old_set_retention', old.oid::regprocedure);

    CREATE OR REPLACE VIEW streamld.retention AS
    SELECT
        CASE WHEN NOT is_prefix THEN name END AS stream,
        CASE WHEN is_prefix THEN name END AS prefix,
        count, age, bytes, expire_after, expire_at, guard_consumers, keep_latest, keep_from_snapshot, tombstone_age,
        close_after
    FROM streamld.retention_rule;

    -- functions.sql supplies the body.
    EXECUTE format(
        'CREATE OR REPLACE FUNCTION streamld.set_retention(%s, close_after bigint DEFAULT NULL) RETURNS void LANGUAGE sql AS %L',
        pg_get_function_arguments(old.oid), '');
    EXECUTE format('ALTER FUNCTION streamld.set_retention OWNER TO %s', old.proowner::regrole);
    REVOKE ALL ON FUNCTION streamld.set_retention FROM PUBLIC;
    FOREACH statement IN ARRAY statements LOOP
        EXECUTE statement;
    END LOOP;
    DROP FUNCTION streamld.old_set_retention;
END
$$;
