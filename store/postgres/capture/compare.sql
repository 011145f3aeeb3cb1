-- Checking all rows of a table whose columns the catalog cannot trace.

-- A change of a column's type can turn 1 into "1" or 1.0. The result is NULL if a member is missing.
CREATE OR REPLACE FUNCTION streamld.capture_is_same_value(p_one jsonb, p_other jsonb)
RETURNS boolean
LANGUAGE sql IMMUTABLE
AS $$
    SELECT p_one = p_other OR (p_one #>> '{}' = p_other #>> '{}') IS TRUE
$$;

-- Returns NULL if jsonb cannot hold the payload.
CREATE OR REPLACE FUNCTION streamld.capture_parse_row(p_payload bytea)
RETURNS jsonb
LANGUAGE plpgsql STABLE STRICT
AS $$
BEGIN
    RETURN convert_from(p_payload, 'UTF8');
EXCEPTION WHEN data_exception OR program_limit_exceeded THEN
    RETURN NULL;
END
$$;

-- Compares the members that both rows have.
CREATE OR REPLACE FUNCTION streamld.capture_is_unchanged(p_published bytea, p_row text)
RETURNS boolean
LANGUAGE plpgsql STABLE STRICT
AS $$
DECLARE
    published jsonb;
BEGIN
    published := convert_from(p_published, 'UTF8');
    RETURN NOT EXISTS (SELECT 1 FROM jsonb_each(p_row::jsonb) WHERE NOT streamld.capture_is_same_value(value, published -> key));
EXCEPTION WHEN data_exception THEN
    RETURN p_published = convert_to(p_row, 'UTF8');
END
$$;

-- Returns the members of row_comparison (store/capture/plan.hpp). A closed stream keeps the rows that have left it, so a
-- key can be in two streams.
CREATE OR REPLACE FUNCTION streamld.capture_compare(
    p_table regclass, p_spec streamld.capture_spec, p_compares_values boolean,
    OUT published bigint, OUT selected bigint, OUT stayed bigint, OUT moved bigint, OUT unchanged bigint
)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp SET jit = off
AS $$
    SELECT count(newest), count(new_row), count(*) FILTER (WHERE stays), count(*) FILTER (WHERE NOT stays),
        count(*) FILTER (WHERE p_compares_values AND stays AND streamld.capture_is_unchanged(
            (SELECT payload FROM streamld.event WHERE stream_id = newest[1] AND sequence = newest[2]), new_row))
    FROM (
        SELECT max(newest), max(new_row), max(new_stream) IN (min(old_stream), max(old_stream))
        FROM (
            SELECT key COLLATE "C", stream COLLATE "C", ARRAY[stream_id, sequence], NULL COLLATE "C", NULL
            FROM streamld.capture_published(p_spec)
            UNION ALL
            SELECT key, NULL, NULL, coalesce(stream, ''), CASE WHEN stream IS NOT NULL THEN payload END
            FROM streamld.capture_query(format('SELECT %s, CASE WHEN %s THEN %s END FROM %s AS t',
                streamld.capture_row_address_sql('t', jsonb_populate_record(p_spec, '{"conditions": {}}')),
                coalesce(streamld.capture_match_sql('t', p_spec.conditions), 'true'),
                streamld.capture_row_payload_sql('t', CASE WHEN p_compares_values THEN p_spec.columns END),
                streamld.capture_from_sql(p_table)))
        ) AS both_sides (key, old_stream, newest, new_stream, new_row)
        GROUP BY key
    ) AS keys (newest, new_row, stays)
$$;

-- Returns the members of column_match (store/capture/plan.hpp) for each published column and each name in p_hidden. It
-- encodes the hidden columns only for the rows that p_is_unchanged selects.
CREATE OR REPLACE FUNCTION streamld.capture_match_columns(
    p_table regclass, p_spec streamld.capture_spec, p_hidden json, p_is_unchanged boolean
)
RETURNS TABLE (published text, hidden text, rows bigint, matches bigint)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp
AS $$
    SELECT published, hidden, (counts::bigint[])[1], (counts::bigint[])[2]
    FROM streamld.capture_query(format($query$
        SELECT p.key, h.key, ARRAY[count(*), count(*) FILTER (WHERE streamld.capture_is_same_value(h.value, r.old_row -> p.key))]::text
        FROM %1$s AS t
        CROSS JOIN LATERAL (SELECT %2$s, convert_to(%3$s, 'UTF8') OFFSET 0) AS n (stream, key, payload)
        CROSS JOIN LATERAL (
            SELECT streamld.capture_parse_row(e.payload), streamld.capture_parse_row(n.payload)
            FROM streamld.capture_newest(n.stream, n.key) AS e
            WHERE %5$L OR e.payload <> n.payload
            OFFSET 0) AS r (old_row, new_row)
        CROSS JOIN jsonb_each(r.new_row) AS p
        CROSS JOIN jsonb_each(CASE WHEN streamld.capture_is_same_value(p.value, r.old_row -> p.key) = %5$L
            THEN streamld.capture_parse_row(convert_to(%4$s, 'UTF8'))
        END) AS h
        GROUP BY p.key, h.key
        $query$,
        streamld.capture_from_sql(p_table),
        streamld.capture_row_address_sql('t', jsonb_populate_record(p_spec, '{"conditions": {}}')),
        streamld.capture_row_payload_sql('t', p_spec.columns),
        streamld.capture_row_payload_sql('t', ARRAY(SELECT json_array_elements_text(p_hidden))),
        p_is_unchanged)) AS pairs (published, hidden, counts)
    ORDER BY published, hidden
$$;
