-- The code that runs in the application's transactions: it adds changed rows to the queue. Its exception blocks
-- normally write nothing, so they use no transaction IDs.

-- The trigger can lose access to its table, for example when the table gets a new owner.
CREATE OR REPLACE FUNCTION streamld.capture_can_read(p_table regclass)
RETURNS boolean
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    RETURN has_table_privilege(p_table, 'SELECT') AND NOT row_security_active(p_table)
        AND has_schema_privilege((parse_ident(p_table::text))[1], 'USAGE');
END
$$;

-- Has this transaction updated or deleted a version of a row that it wrote itself?
CREATE OR REPLACE FUNCTION streamld.capture_is_superseded(p_table regclass, p_version tid)
RETURNS boolean
LANGUAGE plpgsql
AS $$
DECLARE
    is_current boolean := true;
BEGIN
    IF streamld.capture_can_read(p_table) THEN
        EXECUTE format('SELECT true FROM ONLY %s WHERE ctid = $1', p_table) INTO is_current USING p_version;
    END IF;
    RETURN is_current IS NULL;
END
$$;

-- Returns the columns of the primary key, with the schema of the operators that its index supports. A domain over an enum
-- has no operators, so its values need a cast.
CREATE OR REPLACE FUNCTION streamld.capture_key_columns(p_table regclass)
RETURNS TABLE (place int, name name, type text, cast_sql text, operators regnamespace)
LANGUAGE sql STABLE
AS $$
    SELECT n + 1, a.attname, format_type(a.atttypid, -1),
        (SELECT '::' || oid::regtype FROM pg_type WHERE oid = streamld.capture_base_type(a.atttypid) AND oid <> a.atttypid AND typtype = 'e'),
        (SELECT o.oprnamespace::regnamespace
         FROM pg_opclass AS c
         JOIN pg_amop AS m ON m.amopfamily = c.opcfamily AND m.amoplefttype = c.opcintype
         JOIN pg_operator AS o ON o.oid = m.amopopr
         WHERE c.oid = i.indclass[n]
         LIMIT 1)
    FROM pg_index AS i
    CROSS JOIN generate_series(0, i.indnkeyatts - 1) AS n
    JOIN pg_attribute AS a ON a.attrelid = p_table AND a.attnum = i.indkey[n]
    WHERE i.indrelid = p_table AND i.indisprimary
$$;

-- Returns the clauses that select the row `t` that this transaction has written with the stream and the key of p_row, or
-- NULL if the primary key has changed. The index's operator finds the row. The texts must be equal too, because 1.0 and
-- 1.00 are different keys of a stream.
CREATE OR REPLACE FUNCTION streamld.capture_lookup_sql(p_table regclass, p_row text, p_spec streamld.capture_spec)
RETURNS text
LANGUAGE plpgsql STABLE SET plan_cache_mode = force_generic_plan SET jit = off
AS $$
BEGIN
    RETURN format('FROM ONLY %s AS t WHERE age(t.xmin) <= 0 AND %s = %s AND %s',
        p_table, streamld.capture_row_key_sql('t', p_spec.key), streamld.capture_row_key_sql(p_row, p_spec.key),
        streamld.capture_match_sql('t', p_spec.conditions) || ' AND ') || (
        SELECT string_agg(format('t.%1$I%2$s OPERATOR(%3$s.=) %4$s.%1$I%2$s', name, cast_sql, operators, p_row), ' AND ')
        FROM streamld.capture_key_columns(p_table)
        HAVING bool_and(name = ANY (p_spec.key)));
END
$$;

-- Returns that row, if there is one.
CREATE OR REPLACE FUNCTION streamld.capture_find_written(p_table regclass, p_row anyelement, p_spec streamld.capture_spec)
RETURNS SETOF anyelement
LANGUAGE plpgsql
AS $$
DECLARE
    lookup constant text := streamld.capture_lookup_sql(p_table, '($1)', p_spec);
BEGIN
    IF lookup IS NOT NULL AND streamld.capture_can_read(p_table) THEN
        RETURN QUERY EXECUTE 'SELECT t.* ' || lookup USING p_row;
    END IF;
END
$$;

-- Returns {schema, table, column}. Unlike a query of the catalog, the result is current whatever the snapshot is.
CREATE OR REPLACE FUNCTION streamld.capture_column_path(p_table oid, p_number int)
RETURNS text[]
LANGUAGE sql STABLE
AS $$
    SELECT (pg_identify_object_as_address('pg_class'::regclass, p_table, p_number)).object_names
$$;

-- Returns what a trigger may publish after its table was altered, restored or copied. A column counts only if it has
-- kept both its number and its name, because a hidden column may have taken the name. The key and the conditions follow
-- a rename. The result is NULL if the trigger must publish nothing.
CREATE OR REPLACE FUNCTION streamld.capture_usable_spec(
    p_spec streamld.capture_spec, p_name text, p_table_name text, p_relation oid
)
RETURNS streamld.capture_spec
LANGUAGE plpgsql
AS $$
DECLARE
    saved constant jsonb := (SELECT fingerprint FROM streamld.capture_record WHERE stream = p_spec.stream);
    known constant oid := streamld.capture_known_table(saved);
    source constant oid := streamld.capture_table(p_name, p_table_name, known);
    usable streamld.capture_spec;
    names jsonb;
BEGIN
    IF (source = p_relation OR source IN (SELECT pg_partition_ancestors(p_relation))) IS NOT TRUE THEN
        RETURN NULL;
    END IF;
    -- An older snapshot does not show attisdropped, so the current name must identify a dropped column.
    WITH attribute AS (
        SELECT attnum, path[3] AS name
        FROM pg_attribute, streamld.capture_column_path(source, attnum) AS path
        WHERE attrelid = source AND attnum > 0 AND NOT starts_with(path[3], '........pg.dropped.'))
    SELECT jsonb_object_agg(c.key, a.name)
    INTO names
    FROM jsonb_each(saved -> 'numbers') AS c
    JOIN attribute AS a ON CASE WHEN known IS NULL THEN a.name = c.key ELSE a.attnum = c.value::int END
    WHERE known IS NOT NULL
        OR starts_with((SELECT string_agg(format('%I,', name), '' ORDER BY attnum) FROM attribute), saved ->> 'names');
    IF names ?& p_spec.key AND names ?& ARRAY(SELECT jsonb_object_keys(p_spec.conditions)) THEN
        usable := p_spec;
        usable.key := ARRAY(SELECT names ->> name FROM unnest(p_spec.key) AS name);
        usable.columns := ARRAY(SELECT name FROM unnest(p_spec.columns) AS name WHERE names ->> name = name);
        usable.conditions := (SELECT coalesce(jsonb_object_agg(names ->> key, value), '{}') FROM jsonb_each(p_spec.conditions));
    END IF;
    -- The column may get its name back before a gateway notices.
    IF usable.columns IS DISTINCT FROM p_spec.columns THEN
        INSERT INTO streamld.capture_stale (stream, problem)
        SELECT p_spec.stream, 'columns-changed' EXCEPT SELECT stream, problem FROM streamld.capture_stale WHERE NOT is_repairing;
    END IF;
    RETURN usable;
END
$$;

-- Returns the query for the changes in a statement's transition tables. With p_rereads, it takes only the keys from
-- them. Old and new rows are paired by position, because foreign keys can update a row twice in one statement.
CREATE OR REPLACE FUNCTION streamld.capture_changes_sql(
    p_table regclass, p_spec streamld.capture_spec, p_operation text, p_rereads boolean
)
RETURNS text
LANGUAGE plpgsql STABLE
AS $$
DECLARE
    used constant text[] := streamld.capture_used_columns(p_spec);
    current_row constant text := CASE WHEN p_rereads THEN '(SELECT ' || streamld.capture_row_payload_sql('t', p_spec.columns) || ' ' END;
BEGIN
    RETURN format(
        CASE p_operation
            WHEN 'INSERT' THEN 'SELECT row_number() OVER (), %3$s, %4$s FROM new_rows AS n'
            WHEN 'DELETE' THEN 'SELECT row_number() OVER (), %1$s, %2$s FROM old_rows AS o'
            ELSE '
                SELECT c.*
                FROM (SELECT row_number() OVER () AS streamld_place, %5$s FROM old_rows AS o) AS o
                FULL JOIN (SELECT row_number() OVER () AS streamld_place, %6$s FROM new_rows AS n) AS n USING (streamld_place)
                CROSS JOIN LATERAL (
                    SELECT 2 * streamld_place, %1$s, %2$s WHERE (%1$s) IS DISTINCT FROM (%3$s)
                    UNION ALL
                    SELECT 2 * streamld_place + 1, %3$s, %4$s) AS c
                WHERE NOT record_image_eq(ROW(%5$s), ROW(%6$s))'
        END,
        streamld.capture_row_address_sql('o', p_spec),
        coalesce(current_row || streamld.capture_lookup_sql(p_table, 'o', p_spec) || ')', 'NULL::text'),
        streamld.capture_row_address_sql('n', p_spec),
        coalesce(current_row || streamld.capture_lookup_sql(p_table, 'n', p_spec) || ')', streamld.capture_row_payload_sql('n', p_spec.columns)),
        streamld.capture_list_sql('o.%I', used),
        streamld.capture_list_sql('n.%I', used));
END
$$;

-- Returns the part of the trigger function that handles a whole statement.
CREATE OR REPLACE FUNCTION streamld.capture_statement_body(p_table regclass, p_name text, p_spec streamld.capture_spec)
RETURNS text
LANGUAGE sql STABLE
AS $$
SELECT format($body$
    DECLARE
        rereads boolean := false;
        marker text := this_statement || TG_OP;
    BEGIN
        -- Another trigger or a function may have changed these rows again, and have queued that change already. That is
        -- impossible while a statement only inserts, or only deletes.
        IF starts_with(current_setting(%1$L, true), this_statement) AND (TG_OP = 'UPDATE' OR current_setting(%1$L, true) <> marker) THEN
            marker := this_statement;
            rereads := streamld.capture_can_read(TG_RELID)
                AND streamld.capture_primary_key(TG_RELID) = (spec.key)[1:cardinality(spec.key) - spec.is_template::int];
            BEGIN
                IF rereads AND is_current THEN
                    PERFORM (SELECT 1 %3$s) FROM ONLY %2$s AS n WHERE false;
                END IF;
            EXCEPTION WHEN OTHERS THEN
                is_current := false; -- The key has a new type with another operator.
            END;
        END IF;
        IF %4$s
        ELSE
            EXECUTE streamld.capture_enqueue_sql('$1', streamld.capture_changes_sql(TG_RELID, spec, TG_OP, rereads))
            USING next_serial;
        END IF;
        IF FOUND OR NOT is_current THEN
            marker := set_config(%1$L, marker, true);
        END IF;
    END;$body$,
    'streamld.' || p_name, p_table, streamld.capture_lookup_sql(p_table, 'n', p_spec),
    string_agg(format('TG_OP = %L AND rereads = %L AND is_current THEN%s;', operation, rereads, streamld.capture_enqueue_sql(
        'next_serial', streamld.capture_changes_sql(p_table, p_spec, operation, rereads))), E'\n        ELSIF ' ORDER BY rereads, operation DESC))
FROM unnest('{UPDATE,INSERT,DELETE}'::text[]) AS operation, unnest('{f,t}'::boolean[]) AS rereads
$$;

-- Returns the part of the trigger function that handles one row.
CREATE OR REPLACE FUNCTION streamld.capture_row_body(p_spec streamld.capture_spec)
RETURNS text
LANGUAGE sql STABLE
AS $$
SELECT format($body$
    DECLARE
        old_address text[]; -- The stream and the key.
        new_address text[];
        new_row text;
        failure text;
        has_old boolean := TG_OP <> 'INSERT';
        has_new boolean := TG_OP <> 'DELETE';
        is_reread boolean := false;
    BEGIN
        -- Another trigger or a function may have changed the row again, and have queued that change already. Two
        -- settings record whether this statement has added or removed rows, so that most changes need no check.
        IF has_new AND current_setting('streamld.capture_removed', true) = this_statement THEN
            is_reread := streamld.capture_is_superseded(TG_RELID, NEW.ctid);
            IF is_reread THEN
                has_new := EXISTS (SELECT FROM streamld.capture_find_written(TG_RELID, NEW, spec));
                NEW := coalesce((SELECT streamld.capture_find_written(TG_RELID, NEW, spec)), NEW);
            END IF;
        END IF;
        BEGIN
            IF is_current THEN
                IF TG_OP = 'UPDATE' AND NOT is_reread AND record_image_eq(ROW(%s), ROW(%s)) THEN
                    RETURN NULL;
                END IF;
                old_address := CASE WHEN has_old THEN ARRAY[%s] END;
                new_address := CASE WHEN has_new THEN ARRAY[%s] END;
                new_row := CASE WHEN has_new THEN %s END;
            END IF;
        EXCEPTION WHEN OTHERS THEN
            is_current := false; -- A column has a new type.
        END;
        IF NOT is_current THEN
            EXECUTE format('SELECT ARRAY[%%s], CASE WHEN $3 THEN ARRAY[%%s] END, %%s',
                streamld.capture_row_address_sql('($1)', spec),
                streamld.capture_row_address_sql('($2)', spec),
                streamld.capture_row_payload_sql('($2)', spec.columns))
            INTO old_address, new_address, new_row
            USING OLD, NEW, has_new;
        END IF;
        has_old := has_old AND old_address[1] IS NOT NULL AND old_address IS DISTINCT FROM new_address;
        IF has_old AND current_setting('streamld.capture_added', true) = this_statement THEN
            has_old := NOT EXISTS (SELECT FROM streamld.capture_find_written(TG_RELID, OLD, spec));
        END IF;

        IF TG_OP <> 'INSERT' THEN
            this_statement := set_config('streamld.capture_removed', this_statement, true);
        END IF;
        IF has_old THEN
            INSERT INTO streamld.capture_queue (serial, stream, key) VALUES (next_serial, old_address[1], old_address[2]);
        END IF;
        IF new_address[1] IS NOT NULL THEN
            this_statement := set_config('streamld.capture_added', this_statement, true);
            failure := streamld.capture_payload_problem(new_row);
            INSERT INTO streamld.capture_queue (serial, stream, key, payload, problem)
            VALUES (next_serial + 1e-20, new_address[1], new_address[2], (CASE WHEN failure IS NULL THEN new_row END)::json, failure);
        END IF;
    END;$body$,
    streamld.capture_list_sql('OLD.%I', streamld.capture_used_columns(p_spec)),
    streamld.capture_list_sql('NEW.%I', streamld.capture_used_columns(p_spec)),
    streamld.capture_row_address_sql('OLD', p_spec),
    streamld.capture_row_address_sql('NEW', p_spec),
    streamld.capture_row_payload_sql('NEW', p_spec.columns))
$$;

-- Returns the body of a capture's trigger function. `is_current` says whether the SQL that was generated into it still
-- fits the table. If not, the function generates its SQL at each call.
CREATE OR REPLACE FUNCTION streamld.capture_trigger_body(
    p_table regclass, p_name text, p_spec streamld.capture_spec, p_is_per_row boolean
)
RETURNS text
LANGUAGE sql STABLE
AS $$
SELECT format($body$
DECLARE
    spec record; -- Declaring its type would need access to the schema.
    next_serial numeric;
    is_current boolean;
    this_statement text := statement_timestamp()::text;
BEGIN
    -- The application's write must succeed even if a restore or REVOKE has made the queue inaccessible.
    BEGIN
        -- An ordinary write evaluates only this first condition.
        IF current_setting('session_replication_role') = 'replica' OR NOT has_table_privilege('streamld.capture_queue'::regclass, 'INSERT') THEN
            IF NOT has_table_privilege('streamld.capture_queue'::regclass, 'INSERT') THEN
                RAISE insufficient_privilege USING MESSAGE = 'permission denied for table capture_queue';
            -- A logical replication worker has no query. If it copies the store too, the events arrive with the rows.
            ELSIF (SELECT current_query() IS NULL FROM pg_subscription_rel WHERE srrelid = 'streamld.event'::regclass LIMIT 1) THEN
                RETURN NULL;
            END IF;
        END IF;
        spec := %1$L::streamld.capture_spec;
        next_serial := streamld.capture_serial();
        is_current := (TG_RELID = %4$s OR pg_partition_root(TG_RELID) = %4$s) IS TRUE
            AND 'streamld.capture_serial'::regproc = %5$s AND %6$s;
        IF is_current IS NOT TRUE THEN
            spec := streamld.capture_usable_spec(spec, %2$L, %3$L, TG_RELID);
            IF spec IS NULL THEN
                RETURN NULL;
            END IF;
            is_current := spec::text = %1$L
                AND %3$L IN (SELECT TG_RELID::regclass::text UNION ALL SELECT pg_partition_ancestors(TG_RELID)::text);
        END IF;
    EXCEPTION WHEN insufficient_privilege OR object_not_in_prerequisite_state THEN
        IF current_setting('streamld.capture_warned', true) IS DISTINCT FROM this_statement THEN
            PERFORM set_config('streamld.capture_warned', this_statement, true);
            RAISE WARNING 'streamld: changes are not published to the stream "%%": %%', %8$L, SQLERRM
            USING HINT = 'Run "streamld capture" again.';
        END IF;
        RETURN NULL;
    END;

    IF TG_OP = 'TRUNCATE' THEN
        IF TG_NARGS = 0 THEN
            INSERT INTO streamld.capture_queue (stream, key, is_truncate)
            VALUES (CASE WHEN spec.is_template THEN split_part(spec.stream, '{', 1) ELSE spec.stream END, '', true);
            RETURN NULL;
        END IF;
        -- One partition is being truncated. That also removes the rows that an older snapshot does not show.
        IF streamld.capture_can_read(TG_RELID) THEN
            EXECUTE streamld.capture_enqueue_sql('$1', format('SELECT row_number() OVER (), %%s, NULL::text FROM %%s AS t',
                streamld.capture_row_address_sql('t', spec), TG_RELID::regclass))
            USING next_serial;
        END IF;
        IF NOT streamld.capture_can_read(TG_RELID) OR current_setting('transaction_isolation') <> 'read committed' THEN
            INSERT INTO streamld.capture_stale (stream, problem) VALUES (spec.stream, 'changes-missed');
        END IF;
        RETURN NULL;
    END IF;
%7$s
    RETURN NULL;
END
$body$,
    p_spec, p_name, p_table, p_table::oid, 'streamld.capture_serial'::regproc::oid,
    string_agg(format('streamld.capture_column_path(%s, %s) = %L', p_table::oid, attnum, streamld.capture_column_path(p_table, attnum)), ' AND '),
    CASE WHEN p_is_per_row THEN streamld.capture_row_body(p_spec) ELSE streamld.capture_statement_body(p_table, p_name, p_spec) END,
    p_spec.stream)
FROM pg_attribute
WHERE attrelid = p_table AND attname = ANY (streamld.capture_used_columns(p_spec))
$$;
