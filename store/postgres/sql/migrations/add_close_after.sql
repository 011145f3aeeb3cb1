-- Adds close_after to the view `retention` and to set_retention() in format 2, unless they have it. Running gateways are
-- not affected.
DO $update$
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
    SET LOCAL search_path = pg_catalog, pg_temp;
    SET LOCAL lock_timeout = '3s';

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

    -- admin/migrate.cpp inserts the two definitions from schema.sql here.
    EXECUTE $schema$
@SCHEMA@
$schema$;

    EXECUTE format('ALTER FUNCTION streamld.set_retention OWNER TO %s', old.proowner::regrole);
    REVOKE ALL ON FUNCTION streamld.set_retention FROM PUBLIC;
    FOREACH statement IN ARRAY statements LOOP
        EXECUTE statement;
    END LOOP;
    DROP FUNCTION streamld.old_set_retention;
END
$update$;
