#include "store/postgres/reader.hpp"

#include "store/common/refusals.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/sql_files.hpp"

#include <algorithm>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

} // namespace

void fill_bounds(stream_bounds& bounds, const result& rows, int row, int first) {
    bounds.exists = true;
    bounds.epoch = rows.text(row, first);
    bounds.head = rows.integer(row, first + 1);
    bounds.horizon = rows.integer(row, first + 2);
    bounds.is_closed = rows.boolean(row, first + 3);
    const offset_t floor = rows.integer(row, first + 4);
    bounds.kept_after = floor < bounds.horizon ? floor : offset_max;
    bounds.purged_through = rows.integer(row, first + 5);
    bounds.has_trimmed_snapshot = rows.boolean(row, first + 6);
    bounds.is_abandoned = bounds.is_closed && !rows.is_null(row, first + 7);
}

void fill_info(stream_info& info, const result& rows, int row, int first) {
    fill_bounds(info.bounds, rows, row, first);
    info.created_at = rows.integer(row, first + bounds_columns);
    if (!rows.is_null(row, first + bounds_columns + 1))
        info.last_event_at = rows.integer(row, first + bounds_columns + 1);
}

awaitable<found_moments> find_moments(
    connection& db, std::string stream, std::vector<std::int64_t> moments, deadline_t deadline
) {
    array_builder wanted(type_oid::int8);
    for (const std::int64_t moment : moments)
        wanted.add(moment);
    query what(query_file("read/find_moments"));
    what.text(stream).array(std::move(wanted));
    const result rows = co_await ask(db, std::move(what), deadline);
    found_moments found;
    if (rows.rows() == 0) co_return found;
    fill_bounds(found.bounds, rows, 0, 0);
    if (moments.empty()) co_return found;
    for (int row = 0; row < rows.rows(); ++row)
        found.offsets.push_back(rows.integer(row, bounds_columns));
    co_return found;
}

awaitable<std::optional<stream_info>>
read_info(connection& db, std::string stream, deadline_t deadline) {
    query what(queries::find_stream);
    what.text(stream);
    const result rows = co_await ask(db, std::move(what), deadline);
    std::optional<stream_info> info;
    if (rows.rows() == 0) co_return info;
    info.emplace();
    info->stream = std::move(stream);
    fill_info(*info, rows, 0, 0);
    co_return info;
}

// ---------------------------------------------------------------- starts

namespace {

/// The statement that finds a start; its extra column, where there is one, is what was looked
/// for.
query start_query(const std::string& stream, const start_point& start, const std::string& key) {
    const bool is_counted = start.kind == start_kind::last && start.value > 0 && !key.empty();
    if (is_counted) {
        query what(queries::nth_last_of_key);
        what.text(stream).integer(start.value).text(key);
        return what;
    }
    if (start.kind == start_kind::snapshot) {
        query what(queries::newest_snapshot);
        what.text(stream).text_unless(key, {});
        return what;
    }
    if (start.kind == start_kind::consumer) {
        query what(queries::find_consumer);
        what.text(stream).text(start.consumer);
        return what;
    }
    query what(queries::find_stream);
    what.text(stream);
    return what;
}

offset_t start_of(
    const stream_bounds& bounds, const start_point& start, const std::optional<offset_t>& found
) {
    switch (start.kind) {
    case start_kind::live:
        return bounds.head;
    case start_kind::after:
        return start.value;
    case start_kind::oldest:
        return bounds.horizon;
    case start_kind::snapshot:
        return found ? *found - 1 : bounds.horizon;
    case start_kind::consumer:
        return found.value_or(0);
    case start_kind::moment:
        return std::max(*found - 1, bounds.horizon); // Trimmed meanwhile, perhaps.
    case start_kind::last:
        break;
    }
    return bounds.head;
}

offset_t start_of_last(
    const stream_bounds& bounds,
    offset_t count,
    const std::string& key,
    const std::optional<offset_t>& found
) {
    if (count <= 0) return bounds.head;
    if (!key.empty()) return found ? *found - 1 : bounds.horizon;
    // Without a filter the surviving events are dense, so this is arithmetic.
    return std::max(bounds.horizon, bounds.head - std::min(count, bounds.head));
}

} // namespace

awaitable<position> locate_start(
    connection& db, std::string stream, start_point start, std::string key, deadline_t deadline
) {
    std::optional<offset_t> looked_for;
    if (start.kind == start_kind::moment) {
        std::vector<std::int64_t> moments(1, start.value);
        const found_moments first = co_await find_moments(db, stream, std::move(moments), deadline);
        looked_for = first.offsets.empty() ? offset_t{1} : first.offsets.front();
    }
    query what = start_query(stream, start, key);
    const result rows = co_await ask(db, std::move(what), deadline);
    position found;
    found.info.stream = std::move(stream);
    if (rows.rows() == 0) {
        if (start.kind == start_kind::after) found.after = start.value;
        co_return found;
    }
    fill_info(found.info, rows, 0, 0);
    if (rows.columns() > info_columns && !rows.is_null(0, info_columns))
        looked_for = rows.integer(0, info_columns);
    found.is_before_snapshot = start.kind == start_kind::snapshot && looked_for.has_value();
    const stream_bounds& bounds = found.info.bounds;
    found.after = start.kind == start_kind::last
                      ? start_of_last(bounds, start.value, key, looked_for)
                      : start_of(bounds, start, looked_for);
    co_return found;
}

// ---------------------------------------------------------------- lists

namespace {

/// Names are in byte order, so those with the prefix stand together.
std::vector<stream_info> streams_in(const result& rows, std::string_view prefix) {
    constexpr int name_column = info_columns;
    std::vector<stream_info> found;
    for (int row = 0; row < rows.rows(); ++row) {
        if (!rows.bytes(row, name_column).starts_with(prefix)) break;
        stream_info& added = found.emplace_back();
        added.stream = rows.text(row, name_column);
        fill_info(added, rows, row, 0);
    }
    return found;
}

} // namespace

awaitable<std::vector<stream_info>> list_streams(
    connection& db, std::string prefix, std::string after, std::size_t limit, deadline_t deadline
) {
    query what(queries::list_streams);
    what.text(after).text(prefix).integer(static_cast<std::int64_t>(limit));
    const result rows = co_await ask(db, std::move(what), deadline);
    co_return streams_in(rows, prefix);
}

awaitable<std::vector<stream_info>>
read_named_streams(connection& db, std::vector<std::string> names, deadline_t deadline) {
    array_builder wanted(type_oid::text);
    for (const std::string& name : names)
        wanted.add(name);
    query what(queries::named_streams);
    what.array(std::move(wanted));
    const result rows = co_await ask(db, std::move(what), deadline);
    co_return streams_in(rows, {});
}

awaitable<bool> find_trimmed_capture(connection& db, std::string capture, deadline_t deadline) {
    query what(R"(
SELECT 1
FROM streamld.capture_status
WHERE stream = $1 AND problem IN ('rows-trimmed', 'loading'))");
    what.text(capture);
    const result rows = co_await ask(db, std::move(what), deadline);
    co_return rows.rows() > 0;
}

awaitable<std::vector<offset_t>>
read_deleted_heads(connection& db, std::vector<std::string> names, deadline_t deadline) {
    array_builder wanted(type_oid::text);
    for (const std::string& name : names)
        wanted.add(name);
    query what(R"(
SELECT coalesce((SELECT head FROM streamld.deleted_stream WHERE name = wanted.name), 0)
FROM unnest($1::text[]) WITH ORDINALITY AS wanted (name, place)
ORDER BY place)");
    what.array(std::move(wanted));
    const result rows = co_await ask(db, std::move(what), deadline);
    std::vector<offset_t> heads;
    for (int row = 0; row < rows.rows(); ++row)
        heads.push_back(rows.integer(row, 0));
    co_return heads;
}

awaitable<offset_t>
read_saved_offset(connection& db, std::string stream, std::string consumer, deadline_t deadline) {
    query what(queries::find_consumer);
    what.text(stream).text(consumer);
    const result rows = co_await ask(db, std::move(what), deadline);
    co_return saved_offset_of(rows);
}

offset_t saved_offset_of(const result& rows) {
    if (rows.rows() == 0) throw unknown_stream();
    return rows.is_null(0, info_columns) ? 0 : rows.integer(0, info_columns);
}

awaitable<std::vector<consumer_offset>>
list_consumers(connection& db, std::string stream, deadline_t deadline) {
    query what(queries::list_consumers);
    what.text(stream);
    const result rows = co_await ask(db, std::move(what), deadline);
    if (rows.rows() == 0) throw unknown_stream();
    std::vector<consumer_offset> saved;
    for (int row = 0; row < rows.rows(); ++row) {
        if (rows.is_null(row, 0)) continue;
        consumer_offset& added = saved.emplace_back();
        added.consumer = rows.text(row, 0);
        added.offset = rows.integer(row, 1);
    }
    co_return saved;
}

awaitable<std::vector<consumer_progress>>
list_consumers_by_lag(connection& db, std::size_t limit, deadline_t deadline) {
    query what(queries::consumers_by_lag);
    what.integer(static_cast<std::int64_t>(limit));
    const result rows = co_await ask(db, std::move(what), deadline);
    std::vector<consumer_progress> found;
    for (int row = 0; row < rows.rows(); ++row) {
        consumer_progress& added = found.emplace_back();
        added.stream = rows.text(row, 0);
        added.consumer = rows.text(row, 1);
        added.offset = rows.integer(row, 2);
        added.head = rows.integer(row, 3);
        added.horizon = rows.integer(row, 4);
    }
    co_return found;
}

} // namespace streamld::store::postgres
