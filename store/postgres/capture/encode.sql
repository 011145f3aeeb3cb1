-- Encoding a row as JSON. No value can make these functions fail, so a trigger needs no exception block around them.

-- What a capture publishes. With a template, the last element of `key` is the tenant's column. That column thereby has
-- the safeguards of a key, and a move between tenants is handled like a change of the key. `conditions` maps columns to
-- texts or null.
DO $$
BEGIN
    IF to_regtype('streamld.capture_spec') IS NULL THEN
        CREATE TYPE streamld.capture_spec AS (stream text, is_template boolean, key text[], columns text[], conditions jsonb);
    END IF;
END
$$;

CREATE OR REPLACE FUNCTION streamld.capture_used_columns(p_spec streamld.capture_spec)
RETURNS text[]
LANGUAGE sql IMMUTABLE
AS $$
    SELECT ARRAY(SELECT unnest(p_spec.key || p_spec.columns) UNION SELECT jsonb_object_keys(p_spec.conditions) ORDER BY 1)
$$;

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

-- Classifies the type of its argument. Callers pass `CASE WHEN false THEN value END`, which is a constant of the value's
-- base type. The planner therefore chooses the encoding, and chooses it again if the column's type changes.
CREATE OR REPLACE FUNCTION streamld.capture_kind(p_null anyelement)
RETURNS text
LANGUAGE plpgsql IMMUTABLE
AS $$
BEGIN
    RETURN CASE
        WHEN pg_typeof(p_null) = ANY ('{int2,int4,bool}'::regtype[]) THEN 'literal'
        WHEN pg_typeof(p_null) = 'int8'::regtype THEN 'bigint'
        WHEN pg_typeof(p_null) = ANY ('{int8[],numeric,numeric[]}'::regtype[]) THEN 'numeric'
        WHEN pg_typeof(p_null) = ANY ('{text,varchar,uuid}'::regtype[]) THEN 'string'
        WHEN pg_typeof(p_null) = ANY ('{bytea,bytea[]}'::regtype[]) THEN 'bytes'
        WHEN pg_typeof(p_null)::oid < 16384 THEN 'built-in'
        ELSE 'user-defined'
    END;
END
$$;

-- Encodes any value, as JSON or as a key. If that fails, the result is U+0001, which neither of them can contain.
CREATE OR REPLACE FUNCTION streamld.capture_encode_any(p_value anyelement, p_is_key boolean)
RETURNS text
LANGUAGE plpgsql STABLE STRICT
AS $$
DECLARE
    kind constant text := streamld.capture_kind(CASE WHEN false THEN p_value END);
    encoded text COLLATE "C";
BEGIN
    encoded := to_json(p_value);
    IF octet_length(encoded) > 16777216 THEN
        RETURN repeat(' ', 16777216); -- Too large for an event, but small enough to concatenate.
    ELSIF kind = 'bytes' THEN
        encoded := replace(encoded, E'\\\\x', '');
    ELSIF kind IN ('bigint', 'numeric') THEN
        encoded := streamld.capture_quote_numbers(encoded);
    END IF;
    RETURN CASE WHEN p_is_key THEN encoded::json #>> '{}' ELSE encoded END;
EXCEPTION WHEN OTHERS THEN
    RETURN chr(1);
END
$$;

-- The planner inlines the next two functions, and keeps only the branches for the value's type.
CREATE OR REPLACE FUNCTION streamld.capture_encode(p_value anyelement)
RETURNS text
LANGUAGE sql STABLE
AS $$
    SELECT coalesce(
        CASE streamld.capture_kind(CASE WHEN false THEN p_value END)
            WHEN 'literal' THEN p_value::text
            WHEN 'bigint' THEN CASE WHEN abs(p_value::text::numeric) > 9007199254740991 THEN '"' || p_value::text || '"' ELSE p_value::text END
            WHEN 'numeric' THEN CASE WHEN pg_column_size(p_value) < 64 AND length(p_value::text) < 16 THEN to_json(p_value)::text END
            WHEN 'bytes' THEN NULL
            WHEN 'user-defined' THEN NULL
            ELSE CASE WHEN pg_column_size(p_value) < 65536 THEN to_json(p_value)::text END
        END,
        streamld.capture_encode_any(p_value, false),
        'null')
$$;

CREATE OR REPLACE FUNCTION streamld.capture_encode_key(p_value anyelement)
RETURNS text
LANGUAGE sql STABLE
AS $$
    SELECT CASE
        WHEN streamld.capture_kind(CASE WHEN false THEN p_value END) IN ('literal', 'bigint', 'string') THEN p_value::text
        ELSE streamld.capture_encode_any(p_value, true)
    END
$$;

-- Returns why a payload cannot be published, or NULL.
CREATE OR REPLACE FUNCTION streamld.capture_payload_problem(p_payload text)
RETURNS text
LANGUAGE sql IMMUTABLE
AS $$
    SELECT CASE
        WHEN octet_length(p_payload) > 16777216 THEN 'row-too-large'
        WHEN strpos(p_payload, chr(1)) > 0 THEN 'invalid-value'
    END
$$;

-- Applies a format to each column's name, and joins the results. The format's second argument is the name as JSON.
CREATE OR REPLACE FUNCTION streamld.capture_list_sql(p_format text, p_columns text[], p_separator text DEFAULT ', ')
RETURNS text
LANGUAGE plpgsql STABLE
AS $$
BEGIN
    RETURN (
        SELECT string_agg(format(p_format, name, to_json(name)::text || ':'), p_separator ORDER BY place)
        FROM unnest(p_columns) WITH ORDINALITY AS c (name, place));
END
$$;

-- The next two functions return the SQL expressions for the key and the payload of the row p_row.
CREATE OR REPLACE FUNCTION streamld.capture_row_key_sql(p_row text, p_key text[])
RETURNS text
LANGUAGE sql STABLE
AS $$
    SELECT CASE cardinality(p_key)
        WHEN 1 THEN format('streamld.capture_encode_key(%s.%I) COLLATE "C"', p_row, p_key[1])
        ELSE format('(''['' || %s || '']'')',
            streamld.capture_list_sql('streamld.capture_encode(' || p_row || '.%I) COLLATE "C"', p_key, ' || '','' || '))
    END
$$;

CREATE OR REPLACE FUNCTION streamld.capture_row_payload_sql(p_row text, p_columns text[])
RETURNS text
LANGUAGE sql STABLE
AS $$
    SELECT format('(''{'' || array_to_string(ARRAY[%s]::text[], '','') || ''}'')',
        streamld.capture_list_sql('%2$L || streamld.capture_encode(' || p_row || '.%1$I) COLLATE "C"', p_columns))
$$;

-- Returns a tenant's stream, NULL if the value is empty, or the bare prefix if the name would be invalid.
CREATE OR REPLACE FUNCTION streamld.capture_tenant_stream(p_prefix text, p_value text)
RETURNS text
LANGUAGE plpgsql IMMUTABLE STRICT
AS $$
DECLARE
    separator constant text := right(p_prefix, 1);
    name constant text := p_prefix ||
        replace(replace(replace(left(p_value, 512), '%', '%25'), '*', '%2A'), separator, '%' || upper(to_hex(ascii(separator))));
BEGIN
    RETURN CASE WHEN octet_length(name) > 512 OR name ~ E'[\\u0001-\\u001f\\u007f-\\u009f]' THEN p_prefix ELSE nullif(name, p_prefix) END;
END
$$;

-- Conditions compare texts, because a comparison of values could fail after a change of the column's type. A
-- number loses its trailing zeros without a cast, which the planner could evaluate for a constant of another type.
CREATE OR REPLACE FUNCTION streamld.capture_condition_text(p_value anyelement)
RETURNS text
LANGUAGE sql STABLE
AS $$
    SELECT CASE pg_typeof(CASE WHEN false THEN p_value END)
        WHEN 'numeric'::regtype THEN regexp_replace(p_value::text, '[.]0*$|([.][0-9]*[1-9])0+$', E'\\1')
        ELSE p_value::text
    END
$$;

-- Returns the SQL condition that the row p_row must meet, or NULL if the capture has no conditions. The command
-- recognizes the comment in the triggers of a table that has no record.
CREATE OR REPLACE FUNCTION streamld.capture_match_sql(p_row text, p_conditions jsonb)
RETURNS text
LANGUAGE sql STABLE
AS $$
    SELECT '/* where */ ' || string_agg(format(
        CASE WHEN value IS NULL THEN '%s.%I IS NULL' ELSE 'streamld.capture_condition_text(%s.%I) COLLATE "C" IN (%L, %L)' END,
        p_row, key, value, CASE value WHEN 'true' THEN '1' WHEN 'false' THEN '0' ELSE value END), ' AND ')
    FROM jsonb_each_text(p_conditions)
$$;

-- Returns two SQL expressions: the stream and the key of the row p_row. The stream is NULL if the row has no tenant or
-- does not meet the conditions.
CREATE OR REPLACE FUNCTION streamld.capture_row_address_sql(p_row text, p_spec streamld.capture_spec)
RETURNS text
LANGUAGE sql STABLE
AS $$
    SELECT coalesce('CASE WHEN ' || streamld.capture_match_sql(p_row, p_spec.conditions) || ' THEN ' || stream || ' END', stream)
        || ', ' || streamld.capture_row_key_sql(p_row, (p_spec.key)[1:cardinality(p_spec.key) - p_spec.is_template::int])
    FROM (
        SELECT CASE
            WHEN p_spec.is_template THEN format('streamld.capture_tenant_stream(%L, %s.%I::text COLLATE "C")',
                split_part(p_spec.stream, '{', 1), p_row, (p_spec.key)[cardinality(p_spec.key)])
            ELSE format('%L::text', p_spec.stream)
        END
    ) AS s (stream)
$$;

-- Returns a statement that queues the rows (place, stream, key, payload) of the query p_changes, in the order of `place`.
CREATE OR REPLACE FUNCTION streamld.capture_enqueue_sql(p_serial text, p_changes text)
RETURNS text
LANGUAGE sql STABLE
AS $$
    SELECT format('
        INSERT INTO streamld.capture_queue (serial, stream, key, payload, problem)
        SELECT %s + place * 1e-20, stream, key,
            CASE WHEN streamld.capture_payload_problem(payload) IS NULL THEN payload::json END,
            streamld.capture_payload_problem(payload)
        FROM (%s OFFSET 0) AS change (place, stream, key, payload)
        WHERE stream IS NOT NULL', p_serial, p_changes)
$$;
