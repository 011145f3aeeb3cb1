-- The code that runs in the application's transactions: it encodes a changed row, and adds it to the queue.

-- Quotes the numbers beyond 2^53 - 1, which JavaScript would round, in a JSON number or an array of numbers.
CREATE OR REPLACE FUNCTION streamld.capture_quote_numbers(p_json text)
RETURNS text
LANGUAGE plpgsql IMMUTABLE STRICT
AS $$
BEGIN
    RETURN (
        SELECT string_agg(
            CASE WHEN abs(part[1]::numeric) > 9007199254740991 THEN '"' || part[1] || '"' ELSE coalesce(part[1], part[2]) END,
            '' ORDER BY place)
        FROM regexp_matches(p_json, '(-?[0-9.]+)|(.)', 'g') WITH ORDINALITY AS m (part, place));
END
$$;

-- Encodes a value as JSON. The planner inlines this function. coalesce() reduces a domain to its base type.
CREATE OR REPLACE FUNCTION streamld.capture_json(p_value anyelement)
RETURNS text
LANGUAGE sql STABLE
AS $$
    SELECT CASE
        WHEN pg_typeof(coalesce(p_value, NULL)) = ANY ('{bytea,bytea[]}'::regtype[]::oid[])
            THEN replace(to_json(p_value)::text, E'\\\\x', '')
        WHEN pg_typeof(coalesce(p_value, NULL)) = ANY ('{int8,int8[],numeric,numeric[]}'::regtype[]::oid[])
            AND octet_length(p_value::text) > 15
            THEN streamld.capture_quote_numbers(to_json(p_value)::text)
        ELSE to_json(p_value)::text
    END
$$;

-- Returns the SQL expression for the key of the row p_row.
CREATE OR REPLACE FUNCTION streamld.capture_key_sql(p_table regclass, p_row text)
RETURNS text
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    RETURN (
        SELECT format(
            CASE count(*) WHEN 0 THEN 'NULL::text' WHEN 1 THEN '((%s)::json #>> ''{}'')' ELSE '(''['' || %s || '']'')' END,
            string_agg(format('streamld.capture_json(%s.%I) COLLATE "C"', p_row, a.attname), ' || '','' || ' ORDER BY k.place))
        FROM pg_constraint AS c
        CROSS JOIN unnest(c.conkey) WITH ORDINALITY AS k (attnum, place)
        JOIN pg_attribute AS a ON a.attrelid = p_table AND a.attnum = k.attnum
        WHERE c.conrelid = p_table AND c.contype = 'p');
END
$$;

-- Returns the SQL expression for the payload of the row p_row. It omits the columns that no longer exist.
CREATE OR REPLACE FUNCTION streamld.capture_payload_sql(p_table regclass, p_row text, p_columns text[])
RETURNS text
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    RETURN (
        SELECT format('(''{'' || array_to_string(ARRAY[%s]::text[], '','') || ''}'')', string_agg(
            format('%L || coalesce(streamld.capture_json(%s.%I) COLLATE "C", ''null'')',
                to_json(c.name)::text || ':', p_row, c.name),
            ', ' ORDER BY c.place))
        FROM unnest(p_columns) WITH ORDINALITY AS c (name, place)
        JOIN pg_attribute AS a ON a.attrelid = p_table AND a.attname = c.name::name);
END
$$;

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

-- Has this transaction written another row with the key of the removed row p_old? The operator of the primary key's
-- index finds the row. The texts must be equal too, because 1.0 and 1.00 are different keys of a stream.
CREATE OR REPLACE FUNCTION streamld.capture_is_key_reused(p_table regclass, p_old anyelement)
RETURNS boolean
LANGUAGE plpgsql SET plan_cache_mode = force_generic_plan SET jit = off
AS $$
DECLARE
    is_reused boolean;
BEGIN
    IF NOT streamld.capture_can_read(p_table) THEN
        RETURN false;
    END IF;
    EXECUTE format('SELECT true FROM ONLY %s AS t WHERE age(t.xmin) <= 0 AND %s', p_table, (
        SELECT coalesce(string_agg(format(
            't.%1$I OPERATOR(%2$s.=) ($1).%1$I AND t.%1$I::text = ($1).%1$I::text COLLATE "C"',
            (SELECT attname FROM pg_attribute WHERE attrelid = p_table AND attnum = i.indkey[n]),
            (SELECT opcnamespace::regnamespace FROM pg_opclass WHERE oid = i.indclass[n])), ' AND '), 'false')
        FROM pg_index AS i
        CROSS JOIN generate_series(0, i.indnkeyatts - 1) AS n
        WHERE i.indrelid = p_table AND i.indisprimary))
    INTO is_reused
    USING p_old;
    RETURN is_reused IS TRUE;
END
$$;

-- Returns the body of a capture's trigger function. Its exception blocks write nothing, so they use no transaction IDs.
CREATE OR REPLACE FUNCTION streamld.capture_trigger_sql(p_table regclass, p_stream text, p_name text, p_columns text[])
RETURNS text
LANGUAGE sql STABLE
AS $$
SELECT format($body$
DECLARE
    target constant text := %1$L;
    next_serial numeric;
    old_key text;
    new_key text;
    new_row json;
    failure text;
    has_old boolean := TG_OP <> 'INSERT';
    has_new boolean := TG_OP <> 'DELETE';
    this_statement text := statement_timestamp();
    has_added boolean := current_setting('streamld.capture_added', true) = this_statement;
    has_removed boolean := current_setting('streamld.capture_removed', true) = this_statement;
BEGIN
    -- The application's write must succeed even if a restore or REVOKE has made the queue inaccessible.
    BEGIN
        IF NOT has_table_privilege('streamld.capture_queue'::regclass, 'INSERT') THEN
            RAISE insufficient_privilege USING MESSAGE = 'permission denied for table capture_queue';
        END IF;
        next_serial := streamld.capture_serial();
    EXCEPTION WHEN insufficient_privilege OR object_not_in_prerequisite_state THEN
        IF current_setting('streamld.capture_warned', true) IS DISTINCT FROM this_statement THEN
            PERFORM set_config('streamld.capture_warned', this_statement, true);
            RAISE WARNING 'streamld: changes are not published to the stream "%%": %%', target, SQLERRM
            USING HINT = 'Run "streamld capture" again.';
        END IF;
        RETURN NULL;
    END;

    IF TG_OP = 'TRUNCATE' THEN
        IF TG_NARGS = 0 THEN
            INSERT INTO streamld.capture_queue (stream, key, is_truncate) VALUES (target, '', true);
        -- One partition is being truncated. It has lost the row trigger if it was detached.
        ELSIF EXISTS (SELECT 1 FROM pg_trigger WHERE tgrelid = TG_RELID AND tgname = %2$L)
            AND streamld.capture_can_read(TG_RELID) THEN
            EXECUTE format('INSERT INTO streamld.capture_queue (stream, key) SELECT $1, %%s FROM %%s AS t',
                streamld.capture_key_sql(TG_RELID, 't'), TG_RELID::regclass)
            USING target;
        END IF;
        RETURN NULL;
    END IF;

    BEGIN
        IF has_old THEN
            old_key := %4$s;
        END IF;
        IF has_new THEN
            new_key := %5$s;
            new_row := %6$s;
        END IF;
    EXCEPTION WHEN OTHERS THEN
        -- ALTER TABLE may have invalidated the expressions above, so derive them again from the catalog.
        BEGIN
            EXECUTE format('SELECT %%s, %%s', streamld.capture_key_sql(TG_RELID, '($1)'), streamld.capture_key_sql(TG_RELID, '($2)'))
            INTO old_key, new_key
            USING OLD, NEW;
            EXECUTE 'SELECT ' || streamld.capture_payload_sql(TG_RELID, '($1)', %3$L) INTO new_row USING NEW;
        EXCEPTION WHEN OTHERS THEN
            failure := 'invalid-value';
        END;
    END;
    IF octet_length(new_row::text) > 16777216 THEN
        new_row := NULL;
        failure := 'row-too-large';
    END IF;
    has_old := has_old AND old_key IS DISTINCT FROM new_key;

    -- Another trigger or a function may have changed the row again, and that newer change may be queued already.
    -- Two settings record whether this statement has added or removed rows, so that most changes need no check.
    IF has_old AND has_added THEN
        has_old := NOT streamld.capture_is_key_reused(TG_RELID, OLD);
    END IF;
    IF has_new AND has_removed THEN
        has_new := NOT streamld.capture_is_superseded(TG_RELID, NEW.ctid);
    END IF;
    IF TG_OP <> 'DELETE' AND has_added IS NOT TRUE THEN
        this_statement := set_config('streamld.capture_added', this_statement, true);
    END IF;
    IF TG_OP <> 'INSERT' AND has_removed IS NOT TRUE THEN
        this_statement := set_config('streamld.capture_removed', this_statement, true);
    END IF;

    IF has_old THEN
        INSERT INTO streamld.capture_queue (serial, stream, key) VALUES (next_serial, target, old_key);
        next_serial := CASE WHEN has_new THEN streamld.capture_serial() END;
    END IF;
    IF has_new THEN
        INSERT INTO streamld.capture_queue (serial, stream, key, payload, problem)
        VALUES (next_serial, target, new_key, new_row, failure);
    END IF;
    RETURN NULL;
END
$body$,
    p_stream, p_name, p_columns, streamld.capture_key_sql(p_table, 'OLD'), streamld.capture_key_sql(p_table, 'NEW'),
    streamld.capture_payload_sql(p_table, 'NEW', p_columns))
$$;
