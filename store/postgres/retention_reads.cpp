#include "store/postgres/retention_reads.hpp"

#include "store/postgres/libpq/column_arrays.hpp"
#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/reader.hpp"
#include "store/postgres/rule_tables.hpp"
#include "store/postgres/sql_files.hpp"

#include <charconv>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

// The table exists only in a database that has had a capture.
constexpr const char* can_read_captures =
    "SELECT has_table_privilege(to_regclass('streamld.capture'), 'SELECT')";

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
    query select = rows.to_query(query_file("retention/inspect_streams"));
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
    expired.append_query(select, query_file("retention/captured_streams"));
    if (select.empty()) co_return;
    query probe(can_read_captures);
    const result can_read = co_await ask(db, std::move(probe), deadline);
    if (!can_read.boolean(0, 0)) co_return;
    const result rows = co_await ask_with_index_plans(db, std::move(select.front()), deadline);
    for (int row = 0; row < rows.rows(); ++row)
        states.at(static_cast<std::size_t>(rows.integer(row, 0))).is_needed_by_capture = true;
}

} // namespace

awaitable<std::vector<retention_state>> inspect_streams(
    connection& db, std::vector<ruled_stream> streams, std::int64_t now, deadline_t deadline
) {
    query select = inspect_query(streams, now);
    const result rows = co_await ask_with_index_plans(db, std::move(select), deadline);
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
    query select = wanted.to_query(query_file("retention/payload_sizes"));
    const result rows = co_await ask_with_index_plans(db, std::move(select), deadline);
    size_lists sizes(ranges.size());
    for (int row = 0; row < rows.rows(); ++row)
        sizes.at(static_cast<std::size_t>(rows.integer(row, 0)))
            .push_back(static_cast<std::uint32_t>(rows.integer(row, 1)));
    co_return sizes;
}

} // namespace streamld::store::postgres
