-- Brings a store in format 2 to the current revision, while gateways keep running. It never changes a newer store.
DO $update$
DECLARE
    stored int := coalesce(substring(obj_description('streamld.meta'::regclass, 'pg_class'), '^revision ([0-9]+)$'), '0');
    old_functions oid[];
    statement text;
BEGIN
    IF stored >= @REVISION@ THEN
        RETURN;
    END IF;
    SET LOCAL search_path = pg_catalog, pg_temp;
    SET LOCAL lock_timeout = '3s';

    -- An update has the number of its revision, and does what replacing the functions cannot do. It must be safe to repeat,
    -- because a dump can omit the revision.
    IF stored < 1 THEN
\ir updates/001_add_close_after.sql
    END IF;
    IF stored < 2 THEN
\ir updates/002_always_fire_triggers.sql
    END IF;
    IF stored < 3 THEN
\ir updates/003_sweep_sets.sql
    END IF;
    IF stored < 4 THEN
\ir updates/004_archive_deletions.sql
    END IF;
    IF stored < 6 THEN
\ir updates/006_drop_support_for_old_gateways.sql
    END IF;

    old_functions := ARRAY(SELECT oid FROM pg_proc WHERE pronamespace = 'streamld'::regnamespace);
    EXECUTE $functions$
\ir functions.sql
$functions$;

    -- A new function gets the owner and the privileges of one that every gateway needs.
    FOR statement IN
        SELECT format('ALTER FUNCTION %1$s OWNER TO %2$s; REVOKE ALL ON FUNCTION %1$s FROM PUBLIC; %3$s',
            added.oid::regprocedure, model.proowner::regrole, (
                SELECT string_agg(format('GRANT EXECUTE ON FUNCTION %s TO %s %s', added.oid::regprocedure,
                    coalesce(nullif(grantee, 0)::regrole::text, 'PUBLIC'), CASE WHEN is_grantable THEN 'WITH GRANT OPTION' END), ';')
                FROM aclexplode(coalesce(model.proacl, acldefault('f', model.proowner)))))
        FROM pg_proc AS added, pg_proc AS model
        WHERE added.pronamespace = 'streamld'::regnamespace AND added.oid <> ALL (old_functions)
            AND model.oid = 'streamld.require_schema()'::regprocedure
    LOOP
        EXECUTE statement;
    END LOOP;
END
$update$;
