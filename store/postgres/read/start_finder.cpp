#include "store/postgres/read/start_finder.hpp"

#include "store/postgres/consumer_table.hpp"
#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/stream_table.hpp"

#include <algorithm>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr const char* nth_last_of_key = R"(, (
    SELECT e.sequence
    FROM streamld.event AS e
    WHERE e.stream_id = s.id AND e.key = $3 AND e.sequence > s.horizon AND e.sequence <= s.head
    ORDER BY e.sequence DESC
    LIMIT 1 OFFSET $2 - 1))";

constexpr const char* newest_snapshot_of_key = R"(, (
    SELECT e.sequence
    FROM streamld.event AS e
    WHERE e.stream_id = s.id AND e.is_snapshot AND ($2 IS NULL OR e.key = $2)
        AND e.sequence > s.horizon AND e.sequence <= s.head
    ORDER BY e.sequence DESC
    LIMIT 1))";

/// Returns a stream_row and the offset that the start refers to, if it refers to one.
query start_query(const std::string& stream, const start_point& start, const std::string& key) {
    constexpr const char* by_name = "WHERE s.name = $1";
    if (start.kind == start_kind::last && start.value > 0 && !key.empty())
        return query(select_streams(nth_last_of_key, by_name), stream, start.value, key);
    if (start.kind == start_kind::snapshot)
        return query(select_streams(newest_snapshot_of_key, by_name), stream, null_if(key, ""));
    if (start.kind == start_kind::consumer) return saved_offset_query(stream, start.consumer);
    return query(select_streams(", NULL::bigint", by_name), stream);
}

offset_t start_of(
    const stream_bounds& bounds,
    const start_point& start,
    bool has_key,
    std::optional<offset_t> found
) {
    if (start.kind == start_kind::after) return start.value;
    if (!bounds.exists || start.kind == start_kind::live) return bounds.head;
    if (start.kind == start_kind::consumer) return found.value_or(0);
    if (start.kind == start_kind::last && start.value <= 0) return bounds.head;
    // The untrimmed events have no holes, so counting all of them needs no query.
    if (start.kind == start_kind::last && !has_key)
        return std::max(bounds.horizon, bounds.head - std::min(start.value, bounds.head));
    // The event of a moment comes from an earlier statement, so it may have been trimmed since.
    return std::max(found.value_or(0) - 1, bounds.horizon);
}

} // namespace

awaitable<position> locate_start(
    connection& db, std::string stream, start_point start, std::string key, deadline_t deadline
) {
    std::optional<offset_t> found;
    if (start.kind == start_kind::moment) {
        const auto first = co_await find_moments(
            db, std::vector(1, stream), std::vector(1, start.value), deadline
        );
        if (first[0].bounds.exists) found = first[0].offsets.front();
    }
    const result rows = co_await ask(db, start_query(stream, start, key), deadline);
    using start_row = std::pair<stream_row, std::optional<offset_t>>;
    const start_row row = rows.first<start_row>().value_or(start_row());
    if (row.second) found = row.second;
    position located{row.first.to_info(stream)};
    located.info.bounds = co_await bounds_or_deletion(db, row.first.bounds, stream, deadline);
    located.after = start_of(located.info.bounds, start, !key.empty(), found);
    located.is_before_snapshot = start.kind == start_kind::snapshot && found;
    co_return located;
}

awaitable<std::vector<found_moments>> find_moments(
    connection& db,
    std::vector<std::string> streams,
    std::vector<std::int64_t> moments,
    deadline_t deadline
) {
    query search(query_file("read/find_moments"), streams, moments);
    const result rows = co_await ask_with_index_plans(db, std::move(search), deadline);
    std::vector<found_moments> found(streams.size());
    for (const auto& [place, bounds, offset] : rows.all<std::int64_t, bounds_row, offset_t>()) {
        found_moments& stream = found.at(static_cast<std::size_t>(place - 1));
        if (stream.offsets.empty()) stream.bounds = bounds.to_bounds();
        if (!moments.empty()) stream.offsets.push_back(offset);
    }
    co_return found;
}

} // namespace streamld::store::postgres
