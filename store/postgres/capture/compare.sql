-- Checking all rows of a table whose columns the catalog cannot trace.

-- Compares the members that both rows have. A change of a column's type can turn 1 into "1" or 1.0.
CREATE OR REPLACE FUNCTION streamld.capture_is_unchanged(p_published bytea, p_row text)
RETURNS boolean
LANGUAGE plpgsql STABLE STRICT
AS $$
DECLARE
    published jsonb;
BEGIN
    published := convert_from(p_published, 'UTF8');
    RETURN NOT EXISTS (
        SELECT 1 FROM jsonb_each(p_row::jsonb) WHERE value <> published -> key AND value #>> '{}' IS DISTINCT FROM published ->> key);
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
