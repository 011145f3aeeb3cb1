#include "store/postgres/retention_reads.hpp"

#include "store/postgres/libpq/column_arrays.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/reader.hpp"
#include "store/postgres/rules.hpp"

#include <charconv>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr const char* inspect_statement = R"(
SELECT u.place - 1, CASE WHEN u.cutoff IS NOT NULL THEN coalesce(next.sequence - 1, s.head) END, next.moment,
    (SELECT min(saved) FROM streamld.consumer WHERE u.has_guard AND stream_id = s.id),
    (SELECT max(sequence) - 1 FROM streamld.event
     WHERE u.keeps_snapshot AND stream_id = s.id AND is_snapshot AND sequence > s.horizon),
    tombstone.sequence, tombstone.moment,
    (SELECT value FROM streamld.attribute WHERE u.expires AND stream_id = s.id AND name = $9),
    (SELECT true FROM streamld.meta WHERE key = $10 || u.name),
    r.is_prefix, r.name, r.count, r.age, r.bytes, r.expire_after, r.expire_at, r.guard_consumers,
    r.keep_latest, r.keep_from_snapshot, r.tombstone_age, r.close_after,
    )" STREAMLD_BOUNDS R"(, s.created_at, s.last_event_at
FROM unnest($1, $2, $3, $4, $5, $6, $7, $8) WITH ORDINALITY
    AS u (name, cutoff, old_through, scan_max, has_guard, keeps_snapshot, keeps_latest, expires, place)
CROSS JOIN LATERAL (SELECT * FROM )" STREAMLD_STREAMS R"( AS t WHERE name = u.name LIMIT 1) AS s
LEFT JOIN LATERAL (
    SELECT * FROM streamld.retention_rule WHERE NOT is_prefix AND name = u.name LIMIT 1
) AS r ON true
LEFT JOIN LATERAL (
    SELECT sequence, created_at * 1000 + coalesce(millisecond, 0) AS moment
    FROM streamld.event
    WHERE u.keeps_latest AND stream_id = s.id AND sequence > greatest(s.floor, s.purged_through)
        AND content_type = 'application/vnd.streamld.tombstone+json'
    ORDER BY sequence
    LIMIT 1
) AS tombstone ON true
LEFT JOIN LATERAL (
    SELECT sequence, created_at * 1000 + coalesce(millisecond, 0) AS moment
    FROM streamld.event
    WHERE u.cutoff IS NOT NULL AND stream_id = s.id AND sequence > greatest(s.horizon, u.old_through)
        AND (created_at * 1000 + coalesce(millisecond, 0) >= u.cutoff
            OR sequence > greatest(s.horizon, u.old_through) + u.scan_max)
    ORDER BY sequence
    LIMIT 1
) AS next ON true)";

// The table exists only in a database that has had a capture.
constexpr const char* can_read_captures =
    "SELECT has_table_privilege(to_regclass('streamld.capture'), 'SELECT')";

// A capture always needs its single stream, but that of a tenant only while it has rows.
constexpr const char* captured_streams_statement = R"(
SELECT u.place
FROM unnest($1, $2) AS u (name, place)
CROSS JOIN LATERAL (SELECT * FROM )" STREAMLD_STREAMS R"( AS t WHERE name = u.name LIMIT 1) AS s
JOIN streamld.capture AS c ON CASE
    WHEN c.stream_id <> 0 THEN c.stream = s.name
    WHEN starts_with(s.name, split_part(c.stream, '{', 1)) THEN (
        SELECT true
        FROM streamld.event
        WHERE stream_id = s.id AND sequence > s.floor AND length(key) > 0 AND content_type IS NULL
            AND NOT streamld.is_superseded(s.id, key, sequence, s.head)
        ORDER BY sequence DESC
        LIMIT 1)
END)";

// The numbers are the lengths of the punctuation in the two wrappers of store/attributed.hpp.
constexpr const char* size_lists_statement = R"(
SELECT u.place - 1, e.size
FROM unnest($1, $2, $3) WITH ORDINALITY AS u (name, after, through, place)
CROSS JOIN LATERAL (SELECT * FROM streamld.stream WHERE name = u.name LIMIT 1) AS s
CROSS JOIN LATERAL (
    SELECT sequence, octet_length(payload) + coalesce(
        octet_length(attributes) + octet_length(coalesce(content_type, 'application/json'))
            + CASE WHEN has_json_wrapper THEN 28 ELSE 21 END, 0) AS size
    FROM streamld.event
    WHERE stream_id = s.id AND sequence > greatest(u.after, s.horizon) AND sequence <= least(u.through, s.head)
    OFFSET 0
) AS e
ORDER BY e.sequence)";

awaitable<result> ask_with_index_scans(connection& db, query select, deadline_t deadline) {
    std::vector<query> pipeline;
    pipeline.emplace_back(queries::begin);
    pipeline.emplace_back(force_index_scans);
    pipeline.push_back(std::move(select));
    pipeline.emplace_back(queries::commit);
    std::vector<result> results = co_await db.exchange(std::move(pipeline), deadline);
    co_return std::move(results.at(2));
}

query inspect_query(const std::vector<ruled_stream>& streams, std::int64_t now) {
    constexpr auto flag = type_oid::boolean;
    constexpr auto number = type_oid::int8;
    column_arrays rows{type_oid::text, number, number, number, flag, flag, flag, flag};
    for (const auto& [name, rule, old_through, age_scan_max] : streams)
        rows.add_row(
            name,
            rule.age ? std::optional(now - *rule.age * 1000) : std::nullopt,
            old_through,
            age_scan_max,
            rule.guard_consumers,
            rule.keep_from_snapshot,
            rule.keep_latest,
            rule.expire_after.has_value()
        );
    query select = rows.to_query(inspect_statement);
    select.text(occupied_attribute).text(protected_stream_prefix);
    return select;
}

void fill_retention_state(retention_state& state, const result& rows, int row) {
    constexpr int rule_columns = 12;
    int column = 1;
    for (auto* const number :
         {&state.old_through,
          &state.next_event_at,
          &state.handled_through,
          &state.before_snapshot,
          &state.tombstone,
          &state.tombstone_at}) {
        if (!rows.is_null(row, column)) *number = rows.integer(row, column);
        ++column;
    }
    const auto occupied = rows.bytes(row, column++);
    std::from_chars(occupied.data(), occupied.data() + occupied.size(), state.occupied_at);
    state.is_protected = !rows.is_null(row, column++);
    if (!rows.is_null(row, column)) state.own_rule = rule_in(rows, row, column);
    fill_info(state.info, rows, row, column + rule_columns);
}

awaitable<void> find_captured_streams(
    connection& db,
    const std::vector<ruled_stream>& streams,
    std::int64_t now,
    std::vector<retention_state>& states,
    deadline_t deadline
) {
    column_arrays expired{type_oid::text, type_oid::int8};
    for (std::size_t i = 0; i < states.size(); ++i)
        if (states[i].info.bounds.exists && may_have_expired(streams[i].rule, states[i].info, now))
            expired.add_row(states[i].info.stream, static_cast<std::int64_t>(i));
    std::vector<query> select;
    expired.append_query(select, captured_streams_statement);
    if (select.empty()) co_return;
    query probe(can_read_captures);
    const result can_read = co_await ask(db, std::move(probe), deadline);
    if (!can_read.boolean(0, 0)) co_return;
    const result rows = co_await ask_with_index_scans(db, std::move(select.front()), deadline);
    for (int row = 0; row < rows.rows(); ++row)
        states.at(static_cast<std::size_t>(rows.integer(row, 0))).is_needed_by_capture = true;
}

} // namespace

awaitable<std::vector<retention_state>> inspect_streams(
    connection& db, std::vector<ruled_stream> streams, std::int64_t now, deadline_t deadline
) {
    query select = inspect_query(streams, now);
    const result rows = co_await ask_with_index_scans(db, std::move(select), deadline);
    std::vector<retention_state> states;
    for (ruled_stream& stream : streams)
        states.emplace_back().info.stream = std::move(stream.name);
    for (int row = 0; row < rows.rows(); ++row)
        fill_retention_state(states.at(static_cast<std::size_t>(rows.integer(row, 0))), rows, row);
    co_await find_captured_streams(db, streams, now, states, deadline);
    co_return states;
}

awaitable<size_lists>
read_size_lists(connection& db, std::vector<size_request> ranges, deadline_t deadline) {
    column_arrays wanted{type_oid::text, type_oid::int8, type_oid::int8};
    for (const size_request& range : ranges)
        wanted.add_row(range.stream, range.after, range.through);
    query select = wanted.to_query(size_lists_statement);
    const result rows = co_await ask_with_index_scans(db, std::move(select), deadline);
    size_lists sizes(ranges.size());
    for (int row = 0; row < rows.rows(); ++row)
        sizes.at(static_cast<std::size_t>(rows.integer(row, 0)))
            .push_back(static_cast<std::uint32_t>(rows.integer(row, 1)));
    co_return sizes;
}

} // namespace streamld::store::postgres
