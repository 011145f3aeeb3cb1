-- What the rows show about a table whose columns the catalog cannot trace; see store/capture/evidence.hpp.

-- Returns up to 1,000 random rows that belong to a stream and 1,000 that do not, each with the stream that has its key
-- now. `stored` has the values of p_columns, but only the beginning of a long one.
CREATE OR REPLACE FUNCTION streamld.capture_sample(p_table regclass, p_spec streamld.capture_spec, p_columns text[])
RETURNS TABLE (key text, belongs boolean, stored text, stream text, published text)
LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp SET jit = off
AS $$
    WITH sample AS (
        SELECT r.*
        FROM unnest(ARRAY['NOT NULL', 'NULL']) AS test
        CROSS JOIN streamld.capture_query(format($query$
            SELECT %1$s, '{' || array_to_string(ARRAY[%2$s], ',') || '}'
            FROM (SELECT * FROM %3$s AS t WHERE (ARRAY[%1$s])[1] IS %4$s ORDER BY random() LIMIT 1000) AS t$query$,
            streamld.capture_row_address_sql('t', p_spec),
            streamld.capture_list_sql('%2$L || CASE WHEN pg_column_size(t.%1$I) > 1000 THEN to_json(left(streamld.capture_encode_any(t.%1$I, true), 1000))::text
                ELSE streamld.capture_encode(t.%1$I) END COLLATE "C"', p_columns),
            streamld.capture_from_sql(p_table), test)) AS r)
    SELECT s.key, s.stream IS NOT NULL, s.payload, p.stream,
        (SELECT streamld.text_of(payload) FROM streamld.event WHERE stream_id = p.stream_id AND sequence = p.sequence)
    FROM sample AS s
    LEFT JOIN streamld.capture_published(p_spec) AS p ON p.key = s.key COLLATE "C"
$$;

-- Counts the current rows of a template's streams that would stay in their stream, leave it, or be deleted. A row that
-- fails only the conditions stays with its tenant.
CREATE OR REPLACE FUNCTION streamld.capture_count_routes(
    p_table regclass, p_spec streamld.capture_spec, OUT same bigint, OUT moved bigint, OUT deleted bigint
)
LANGUAGE sql SET jit = off
AS $$
    SELECT count(*) FILTER (WHERE planned = published), count(*) FILTER (WHERE planned <> published),
        count(*) FILTER (WHERE planned IS NULL)
    FROM (
        SELECT max(published) AS published, max(planned) AS planned
        FROM (
            SELECT key COLLATE "C", stream COLLATE "C", NULL COLLATE "C" FROM streamld.capture_published(p_spec)
            UNION ALL
            SELECT key, NULL, coalesce(stream, '') FROM streamld.capture_addresses(p_table, jsonb_populate_record(p_spec, '{"conditions": {}}'))
        ) AS both_sides (key, published, planned)
        GROUP BY key
    ) AS routes
    WHERE published IS NOT NULL
$$;
