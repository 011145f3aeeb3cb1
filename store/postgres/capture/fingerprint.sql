-- Describing a table from the catalog, and detecting the changes that fire no trigger.
--
-- The status calls these functions for every capture. Planning their queries costs more than running them, so they use
-- generic plans.

CREATE OR REPLACE FUNCTION streamld.capture_base_type(p_type oid)
RETURNS oid
LANGUAGE plpgsql STABLE STRICT
AS $$
BEGIN
    RETURN coalesce(streamld.capture_base_type((SELECT nullif(typbasetype, 0) FROM pg_type WHERE oid = p_type)), p_type);
END
$$;

CREATE OR REPLACE FUNCTION streamld.capture_primary_key(p_table oid)
RETURNS text[]
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    RETURN ARRAY(
        SELECT a.attname
        FROM pg_constraint AS c
        JOIN pg_attribute AS a ON a.attrelid = p_table AND a.attnum = ANY (c.conkey)
        WHERE c.conrelid = p_table AND c.contype = 'p'
        ORDER BY array_position(c.conkey, a.attnum));
END
$$;

-- Unlike to_regclass(), this needs no privilege on the table's schema.
CREATE OR REPLACE FUNCTION streamld.capture_named_table(p_name text)
RETURNS oid
LANGUAGE plpgsql STABLE SET plan_cache_mode = force_generic_plan
AS $$
BEGIN
    RETURN (
        SELECT c.oid
        FROM pg_class AS c
        JOIN pg_namespace AS n ON n.oid = c.relnamespace
        WHERE n.nspname = (parse_ident(p_name))[1]::name AND c.relname = (parse_ident(p_name))[2]::name);
END
$$;

-- Does logical replication write to one of these tables, without also copying the store and its events?
CREATE OR REPLACE FUNCTION streamld.capture_is_subscribed(p_tables oid[])
RETURNS boolean
LANGUAGE plpgsql STABLE SET plan_cache_mode = force_generic_plan
AS $$
BEGIN
    RETURN EXISTS (SELECT 1 FROM pg_subscription_rel WHERE srrelid = ANY (p_tables))
        AND NOT EXISTS (SELECT 1 FROM pg_subscription_rel WHERE srrelid = 'streamld.event'::regclass);
END
$$;

-- Describes a table and its triggers p_name. p_columns has the columns that the capture uses. The members are:
--   definition   what the triggers were generated from
--   names        all columns in order, which identify the columns after a restore
--   facts        statements that must stay true; otherwise, values or rows have changed without a trigger
--   widths       for each column, measures of its type that a wider type does not reduce
--   enabled      the number of the table's triggers, or -1 if one is disabled, also in a partition
--   misses_replication   present only if logical replication writes to the table, and fires no trigger of the capture
-- The following members are valid only while `origin` stays the same, because restoring a dump changes them:
--   table, numbers, key   identify the table, its columns and its primary key
--   tables       for the table and each partition: its file, the version of its triggers, and whether they miss TRUNCATE
--   columns      changes, as do the files, if ALTER TABLE converts a column's values
--   crash        changes if crash recovery has emptied an unlogged table, because it also resets the statistics
-- The result has the format of p_saved. An earlier script has created both its format and the function for it.
CREATE OR REPLACE FUNCTION streamld.capture_describe(p_table oid, p_name text, p_columns text[], p_saved jsonb)
RETURNS jsonb
LANGUAGE plpgsql STABLE SET search_path = pg_catalog, pg_temp SET jit = off
SET plan_cache_mode = force_generic_plan SET enable_seqscan = off
AS $$
DECLARE
    -- pg_partition_tree() would wait for a lock on the table.
    tree constant oid[] := ARRAY(
        WITH RECURSIVE tree (id) AS (SELECT p_table UNION SELECT inhrelid FROM pg_inherits JOIN tree ON inhparent = id)
        SELECT id FROM tree);
BEGIN
    IF NOT p_saved ? 'tables' THEN
        RETURN streamld.capture_fingerprint(p_table, p_name, p_columns);
    END IF;
    RETURN (
        WITH attribute AS (SELECT xmin, * FROM pg_attribute WHERE attrelid = p_table AND attnum > 0 AND NOT attisdropped),
        used AS (
            SELECT a.*, y.oid AS type, y.typname, y.typelem,
                array_position('{int2,int4,int8,numeric}', y.typname) AS number_rank, array_position('{varchar,text}', y.typname) AS text_rank
            FROM attribute AS a
            CROSS JOIN streamld.capture_base_type(a.atttypid) AS base
            JOIN pg_type AS y ON y.oid = base
            WHERE attname = ANY (p_columns)),
        member AS (
            SELECT *
            FROM pg_class AS c
            CROSS JOIN LATERAL (
                SELECT count(*) AS count, sum(oid::bigint + xmin::text::bigint) AS version,
                    bool_or(tgenabled IN ('D', 'R')) AS is_disabled, bool_or(tgname = p_name || '_truncate') AS has_truncate,
                    bool_or(tgname = p_name AND tgenabled = 'A') AS follows_replication
                FROM pg_trigger
                WHERE tgrelid = c.oid AND starts_with(tgname, p_name)) AS t
            WHERE c.oid = ANY (tree))
        SELECT jsonb_build_object(
            'definition', concat_ws('; ', c.oid::regclass, c.relowner::regrole, c.relforcerowsecurity,
                (SELECT string_agg(attname, ', ' ORDER BY attnum) FROM attribute)),
            'names', (SELECT string_agg(format('%I,', attname), '' ORDER BY attnum) FROM attribute),
            'facts', ARRAY(
                SELECT format('key %s, %s parents', streamld.capture_primary_key(p_table), count(*))
                FROM pg_inherits
                WHERE inhrelid = p_table
                UNION ALL
                SELECT concat_ws(' ', attname, CASE WHEN number_rank > 0 THEN 'number' WHEN text_rank > 0 THEN 'text' ELSE typname END, e.enumlabel)
                FROM used
                LEFT JOIN pg_enum AS e ON e.enumtypid IN (used.type, used.typelem)
                ORDER BY 1),
            -- The halves of the modifier are a precision and a scale or length. Without a limit, all bits are set.
            'widths', (
                SELECT jsonb_object_agg(attname, ARRAY[coalesce(number_rank, text_rank, 0), atttypmod >> 16 & 65535, atttypmod & 65535])
                FROM used),
            'enabled', CASE WHEN (SELECT bool_or(is_disabled) FROM member) THEN -1 ELSE c.count END,
            'origin', 'streamld.capture_serial'::regproc::oid,
            'table', p_table,
            'numbers', (SELECT jsonb_object_agg(attname, attnum) FROM used),
            'key', (SELECT oid FROM pg_constraint WHERE conrelid = p_table AND contype = 'p'),
            'tables', (
                SELECT jsonb_object_agg(oid, jsonb_build_object(
                    'file', relfilenode, 'triggers', version, 'misses_truncate', relispartition AND relkind = 'r' AND has_truncate IS NOT TRUE))
                FROM member),
            'columns', (SELECT string_agg(xmin::text, ' ' ORDER BY attnum) FROM used),
            'crash', CASE WHEN 'u' IN (SELECT relpersistence FROM member) THEN
                (1000 * date_part('epoch', (pg_stat_get_archiver()).stats_reset))::bigint
            END) || CASE
                WHEN c.count > 0 AND NOT c.follows_replication AND streamld.capture_is_subscribed(tree) THEN '{"misses_replication": true}'
                ELSE '{}'
            END::jsonb
        FROM member AS c
        WHERE c.oid = p_table);
END
$$;

-- Returns the table that a fingerprint identifies, or NULL if the database has been restored since.
CREATE OR REPLACE FUNCTION streamld.capture_known_table(p_fingerprint jsonb)
RETURNS oid
LANGUAGE sql STABLE
AS $$
    SELECT CASE (p_fingerprint ->> 'origin')::oid WHEN 'streamld.capture_serial'::regproc THEN (p_fingerprint ->> 'table')::oid END
$$;

-- Returns the captured table, or NULL if its triggers are gone. A copy of the table can have the same triggers.
CREATE OR REPLACE FUNCTION streamld.capture_table(p_name text, p_table_name text, p_known oid)
RETURNS oid
LANGUAGE plpgsql STABLE SET plan_cache_mode = force_generic_plan
AS $$
BEGIN
    IF p_known IS NOT NULL THEN
        RETURN (SELECT tgrelid FROM pg_trigger WHERE tgrelid = p_known AND starts_with(tgname, p_name) LIMIT 1);
    END IF;
    RETURN (
        SELECT tgrelid
        FROM pg_trigger
        WHERE tgname IN (p_name::name, (p_name || '_insert')::name) AND tgparentid = 0
        ORDER BY tgrelid = streamld.capture_named_table(p_table_name) DESC, tgrelid
        LIMIT 1);
END
$$;

-- Have all rows of a new partition passed its row trigger? That is certain if it has no pages, or was created as a
-- partition. ATTACH PARTITION updates the catalog rows of all columns, but never those of the system columns. A TRUNCATE
-- would have given the partition another file.
CREATE OR REPLACE FUNCTION streamld.capture_began_empty(p_partition oid)
RETURNS boolean
LANGUAGE sql STABLE
AS $$
    SELECT relispartition AND relfilenode IN (0, oid) AND CASE
        WHEN EXISTS (
            SELECT 1
            FROM pg_attribute AS a, pg_attribute AS s
            WHERE a.attrelid = p_partition AND a.attnum > 0 AND s.attrelid = p_partition AND s.attnum = -1
                AND a.xmin = s.xmin AND a.cmin = s.cmin)
            THEN true
        ELSE relkind = 'r' AND pg_relation_size(oid) = 0
    END
    FROM pg_class
    WHERE oid = p_partition
$$;

-- Compares two fingerprints, and returns the gravest problem, or NULL.
CREATE OR REPLACE FUNCTION streamld.capture_find_change(p_old jsonb, p_new jsonb)
RETURNS text
LANGUAGE plpgsql STABLE SET plan_cache_mode = force_generic_plan
AS $$
DECLARE
    changed constant text[] := ARRAY(SELECT key FROM jsonb_each(p_old) WHERE value <> p_new -> key);
    tables record;
BEGIN
    IF NOT p_old ? 'tables' THEN
        RETURN streamld.capture_difference(p_old, p_new);
    ELSIF NOT p_new -> 'numbers' ?& ARRAY(SELECT jsonb_object_keys(p_old -> 'numbers'))
        OR (CASE WHEN changed @> '{origin}' THEN NOT starts_with(p_new ->> 'names', p_old ->> 'names') ELSE changed @> '{numbers}' END)
    THEN
        RETURN 'columns-changed';
    ELSIF p_new ? 'misses_replication' OR NOT p_new -> 'facts' @> (p_old -> 'facts') OR EXISTS (
        SELECT 1 FROM jsonb_each(p_old -> 'widths'), generate_series(0, 2) AS n WHERE p_new -> 'widths' -> key -> n < value -> n)
    THEN
        RETURN 'changes-missed';
    ELSIF changed @> '{origin}' THEN
        RETURN (SELECT 'changes-missed' FROM jsonb_each(p_old -> 'tables') HAVING count(*) <> (SELECT count(*) FROM jsonb_each(p_new -> 'tables')));
    ELSIF changed @> '{enabled}' THEN
        RETURN NULL; -- The view reports missing triggers.
    END IF;

    SELECT bool_or(o.value -> 'file' <> n.value -> 'file') AS are_rewritten,
        bool_or(CASE
            WHEN o.value IS NULL THEN streamld.capture_began_empty(key::oid) IS NOT TRUE
            ELSE n.value IS NULL OR o.value -> 'triggers' <> n.value -> 'triggers'
                OR (o.value -> 'misses_truncate')::boolean AND o.value -> 'file' <> n.value -> 'file'
        END) AS have_missed
    INTO tables
    FROM jsonb_each(p_old -> 'tables') AS o
    FULL JOIN jsonb_each(p_new -> 'tables') AS n USING (key);
    RETURN CASE
        WHEN tables.have_missed OR changed @> '{crash}' AND NOT pg_is_in_recovery() THEN 'changes-missed'
        -- A wider type keeps the values, unless the statement has a USING clause that changes them.
        WHEN changed @> '{key}' OR changed @> '{columns}' AND tables.are_rewritten THEN
            CASE WHEN changed @> '{widths}' THEN 'type-widened' ELSE 'changes-missed' END
    END;
END
$$;

-- Has the table of a legacy capture changed? The script of that capture has created capture_definition().
CREATE OR REPLACE FUNCTION streamld.capture_is_legacy_altered(p_table oid, p_definition text)
RETURNS boolean
LANGUAGE plpgsql STABLE STRICT
AS $$
BEGIN
    RETURN streamld.capture_definition(p_table) <> p_definition;
END
$$;
