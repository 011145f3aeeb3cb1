#include "store/postgres/table_queries.hpp"

#include "store/postgres/libpq/column_arrays.hpp"
#include "store/postgres/queries.hpp"

#include <string>
#include <utility>

namespace streamld::store::postgres {

namespace {

// In all fragments, `s` is the stream, and `r` is the request, limited to the stream's bounds.

std::string is_unpurged_sql() {
    return "(sequence > s.purged_through OR content_type IS DISTINCT FROM '" +
           std::string(tombstone_content_type) + "')";
}

/// The newest event of the key k.key up to r.through, or NULL if that is a purged tombstone.
std::string newest_of_key_sql() {
    return "(SELECT CASE WHEN " + is_unpurged_sql() + R"( THEN sequence END
        FROM streamld.event
        WHERE stream_id = s.id AND (key, sequence) <= (k.key, r.through) AND key >= k.key
        ORDER BY key DESC, sequence DESC
        LIMIT 1))";
}

/// Visits at most r.keys_max keys, from the greatest that satisfies `start`. It walks event_key
/// backward, so that one lookup usually finds both the next key and its newest event.
std::string key_walk_sql(const std::string& start) {
    const auto greatest_key = [](const std::string& condition) {
        return "(SELECT key, sequence, content_type FROM streamld.event WHERE stream_id = s.id "
               "AND " +
               condition + " ORDER BY key DESC, sequence DESC LIMIT 1)";
    };
    return R"(
    SELECT array_agg(sequence ORDER BY sequence) FILTER (WHERE sequence > r.after) AS sequences,
        CASE WHEN count(*) = r.keys_max THEN min(key) END AS resume_key
    FROM (
        WITH RECURSIVE k AS ()" +
           greatest_key(start) + R"(
            UNION ALL
            SELECT e.* FROM k CROSS JOIN LATERAL )" +
           greatest_key("key < k.key") + R"( AS e)
        SELECT key, CASE WHEN sequence > r.through THEN )" +
           newest_of_key_sql() + " WHEN " + is_unpurged_sql() + R"( THEN sequence END AS sequence
        FROM k
        WHERE r.after < r.through
        LIMIT r.keys_max
    ) AS visited)";
}

/// The readable events from run.first to run.last. Below the horizon, the table can still have rows
/// that the sweeper will delete.
std::string run_events_sql(const std::string& condition, const std::string& order) {
    return R"((
        SELECT ctid, sequence, octet_length(payload) + coalesce(octet_length(attributes), 0) AS size
        FROM streamld.event
        WHERE stream_id = s.id AND )" +
           condition + R"( AND sequence <= least(run.last, r.through) AND CASE
            WHEN sequence > s.horizon OR (r.keys_max > 0 AND r.through >= s.horizon) THEN true
            WHEN key IS NULL OR NOT )" +
           is_unpurged_sql() + R"( THEN false
            ELSE NOT streamld.is_superseded(s.id, key, sequence, s.horizon)
        END
        ORDER BY )" +
           order + " LIMIT $5[n] + 1)";
}

/// Selects the events of request number `n` without reading their payloads. One event more than
/// requested distinguishes a full page from a complete one.
std::string page_selection_sql(bool has_key) {
    std::string events =
        run_events_sql("r.key = '' AND sequence > greatest(run.first - 1, r.after)", "sequence");
    const char* const of_key =
        "r.key <> '' AND (key, sequence) > (r.key, r.after) AND key <= r.key";
    if (has_key) events += " UNION ALL " + run_events_sql(of_key, "key, sequence");
    return R"(
    SELECT array_agg(ctid ORDER BY sequence) FILTER (WHERE fits) AS ids, sum(size) FILTER (WHERE fits) AS bytes,
        CASE WHEN NOT every(fits) THEN max(sequence) FILTER (WHERE fits) END AS cut_at
    FROM (
        SELECT *, row_number() OVER before <= $5[n] AND sum(size) OVER before - size < $6[n] AS fits
        FROM (
            SELECT e.*
            FROM unnest(coalesce(walk.sequences, $12[$10[n]:$11[n]]), coalesce(walk.sequences, $13[$10[n]:$11[n]]))
                WITH ORDINALITY AS run (first, last, place)
            CROSS JOIN LATERAL ()" +
           events + R"() AS e
            WHERE walk.resume_key IS NULL
            ORDER BY run.place
            LIMIT $5[n] + 1
        ) AS candidate
        WINDOW before AS (ORDER BY sequence ROWS UNBOUNDED PRECEDING)
    ) AS measured)";
}

/// The recursion handles one request per step, so no work is done after the pages have $7 bytes.
/// Behind a pooler, every call is planned, so the parts that no request needs are omitted.
std::string sparse_pages_sql(bool has_table, bool has_key) {
    const std::string walk = has_table
                                 ? key_walk_sql("key IS NOT NULL")
                                 : "SELECT NULL::bigint[] AS sequences, NULL::text AS resume_key";
    return R"(
WITH RECURSIVE page (n, name, total, ids, scanned) AS (
    SELECT 1, NULL::text, 0::bigint, NULL::tid[], NULL::bigint
    UNION ALL
    SELECT n + 1, $1[n], total + CASE WHEN walk.resume_key IS NULL THEN coalesce(p.bytes, 0) ELSE least($6[n], $7 - total) END,
        p.ids,
        CASE WHEN walk.resume_key IS NULL AND $5[n] > 0 THEN coalesce(p.cut_at, greatest($2[n], r.through)) ELSE $2[n] END
    FROM page
    LEFT JOIN LATERAL (SELECT * FROM )" STREAMLD_STREAMS
           R"( AS s WHERE name = $1[n] LIMIT 1) AS s ON true
    CROSS JOIN LATERAL (
        SELECT greatest($2[n], CASE WHEN $8[n] THEN s.floor ELSE s.horizon END) AS after,
            least($3[n], coalesce(s.head, 0)) AS through, $4[n] AS key, $9[n] AS keys_max
        OFFSET 0) AS r
    CROSS JOIN LATERAL ()" +
           walk + R"() AS walk
    CROSS JOIN LATERAL ()" +
           page_selection_sql(has_key) +
           R"() AS p
    WHERE n <= cardinality($1) AND (n = 1 OR total < $7)
)
SELECT s.epoch, coalesce(s.head, d.head), coalesce(s.horizon, d.head), s.is_closed, coalesce(s.floor, d.head),
    s.purged_through, s.has_trimmed_snapshot, s.close_reason,
    e.sequence, e.created_at, e.millisecond, e.is_snapshot, e.is_validated, e.content_type, e.key, e.payload, e.attributes,
    e.has_json_wrapper, CASE WHEN item.id IS NULL THEN page.scanned END
FROM page
CROSS JOIN unnest(array_append(page.ids, NULL)) WITH ORDINALITY AS item (id, place)
LEFT JOIN LATERAL (SELECT * FROM streamld.event WHERE ctid = item.id LIMIT 1) AS e ON true
LEFT JOIN LATERAL (SELECT * FROM )" STREAMLD_STREAMS
           R"( AS s WHERE item.id IS NULL AND name = page.name LIMIT 1) AS s ON true
LEFT JOIN LATERAL (SELECT head FROM streamld.deleted_stream WHERE item.id IS NULL AND name = page.name LIMIT 1) AS d ON true
WHERE n > 1
ORDER BY n, item.place)";
}

/// newest_per_key() cannot work in steps, so it is called only if it will use a checkpoint.
std::string latest_sql(const std::string& walk_start) {
    return "SELECT " STREAMLD_BOUNDS R"(, array_to_string(ARRAY(
    SELECT sequence
    FROM (
        SELECT unnest(walk.sequences)
        UNION ALL
        SELECT sequence
        FROM streamld.newest_per_key(s.id, r.after, r.through, s.purged_through, NULL)
        WHERE r.method = 'checkpoint'
        UNION ALL (
            SELECT )" +
           newest_of_key_sql() + R"(
            FROM unnest($6) AS k (key)
            OFFSET 0)
        UNION ALL (
            SELECT DISTINCT ON (key) CASE WHEN key IS NOT NULL AND )" +
           is_unpurged_sql() + R"( THEN sequence END
            FROM (
                SELECT key, sequence, content_type
                FROM streamld.event
                WHERE r.method = 'scan' AND stream_id = s.id AND sequence > r.after AND sequence <= r.through
                ORDER BY sequence
                OFFSET 0) AS e
            ORDER BY key, e.sequence DESC)
        UNION ALL (
            SELECT sequence
            FROM streamld.event
            WHERE $5 AND stream_id = s.id AND key IS NULL AND sequence > greatest($2, s.horizon) AND sequence <= r.through
            ORDER BY sequence DESC
            LIMIT 1)
    ) AS found (sequence)
    WHERE sequence > r.after
    ORDER BY sequence
    LIMIT $4), ','), walk.resume_key
FROM )" STREAMLD_STREAMS R"( AS s
CROSS JOIN LATERAL (
    SELECT b.*, nullif($7, 0) AS keys_max, CASE
        WHEN cardinality($6) > 0 THEN 'keys'
        WHEN b.through - b.after <= 1024 THEN 'scan'
        WHEN EXISTS (
            SELECT
            FROM streamld.key_checkpoint AS c
            WHERE stream_id = s.id AND keys IS NOT NULL
                AND c.through BETWEEN greatest(s.purged_through, b.through - 10 * key_count) AND b.through) THEN 'checkpoint'
        ELSE 'walk'
    END AS method
    FROM (SELECT greatest($2, s.floor) AS after, least($3, s.head) AS through) AS b
    OFFSET 0) AS r
CROSS JOIN LATERAL ()" +
           key_walk_sql("r.method = 'walk' AND " + walk_start) + R"() AS walk
WHERE s.name = $1)";
}

/// Consecutive offsets form a run, which costs one index lookup. A table's runs come from its walk.
std::vector<std::pair<offset_t, offset_t>> runs_of(const read_request& request) {
    if (request.table_keys_max > 0) return {};
    if (request.offsets.empty()) return {{1, request.through}};
    std::vector<std::pair<offset_t, offset_t>> runs;
    for (const offset_t offset : request.offsets) {
        if (offset <= request.after) continue;
        if (runs.empty() || runs.back().second != offset - 1) runs.emplace_back(offset, offset);
        runs.back().second = offset;
    }
    return runs;
}

} // namespace

query index_plans_query() {
    query settings(R"(
SELECT set_config('plan_cache_mode', 'force_generic_plan', true), set_config('jit', 'off', true),
    set_config('enable_seqscan', 'off', true), set_config('enable_bitmapscan', 'off', true),
    set_config('enable_sort', 'off', true), set_config('enable_tidscan', 'on', true))");
    settings.allow_prepare();
    return settings;
}

query sparse_pages_query(query pages, const std::vector<read_request>& requests) {
    column_arrays options{type_oid::boolean, type_oid::int8, type_oid::int4, type_oid::int4};
    column_arrays runs{type_oid::int8, type_oid::int8};
    std::int32_t last_run = 0;
    bool has_table = false;
    bool has_key = false;
    for (const read_request& request : requests) {
        const std::int32_t first_run = last_run + 1;
        for (const auto& [first, last] : runs_of(request)) {
            runs.add_row(first, last);
            ++last_run;
        }
        options.add_row(
            request.includes_kept, as_limit(request.table_keys_max), first_run, last_run
        );
        has_table |= request.table_keys_max > 0;
        has_key |= !request.key.empty();
    }
    options.bind_to(pages); // $8 to $11
    runs.bind_to(pages);    // $12 and $13
    pages.set_sql(sparse_pages_sql(has_table, has_key));
    return pages;
}

query latest_query(const latest_request& request) {
    static const std::string first_step = latest_sql("key IS NOT NULL");
    static const std::string later_step = latest_sql("key < $8");
    array_builder keys(type_oid::text);
    for (const std::string& key : request.keys)
        keys.add(key);
    query search(request.resume_key.empty() ? first_step : later_step);
    search.text(request.stream).integer(request.after).integer(request.through);
    search.integer(as_limit(request.offsets_max)).boolean(request.includes_keyless);
    search.array(std::move(keys)).integer(as_limit(request.step_keys_max)).allow_prepare();
    if (!request.resume_key.empty()) search.text(request.resume_key);
    return search;
}

} // namespace streamld::store::postgres
