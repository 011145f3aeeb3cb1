#include "store/postgres/retention/inspection.hpp"

#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/stream_table.hpp"

#include <charconv>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

/// A row of inspect_streams.sql. retention_state describes the members.
struct inspected_row {
    std::size_t index = 0;
    offset_t old_through = 0;
    std::int64_t next_event_at = 0;
    offset_t handled_through = offset_max;
    std::string slowest_consumer;
    bool has_pattern_consumers = false;
    bool has_captures = false;
    offset_t before_snapshot = offset_max;
    offset_t tombstone = offset_max;
    std::int64_t tombstone_at = 0;
    std::string_view occupied_at;
    bool is_protected = false;
    std::optional<retention_rule> own_rule;
    stream_row stream;

    [[nodiscard]] retention_state to_state(std::string name) const {
        retention_state state{
            .info = stream.to_info(std::move(name)),
            .own_rule = own_rule,
            .old_through = old_through,
            .next_event_at = next_event_at,
            .handled_through = handled_through,
            .slowest_consumer = slowest_consumer,
            .has_pattern_consumers = has_pattern_consumers,
            .before_snapshot = before_snapshot,
            .tombstone = tombstone,
            .tombstone_at = tombstone_at,
            .is_protected = is_protected};
        std::from_chars(
            occupied_at.data(), occupied_at.data() + occupied_at.size(), state.occupied_at
        );
        return state;
    }
};

query inspect_query(const std::vector<ruled_stream>& streams, std::int64_t now) {
    column_arrays<std::string_view, std::int64_t, offset_t, offset_t, bool, bool, bool> rows;
    for (const auto& [name, rule, old_through, age_scan_max] : streams)
        rows.add_row(
            name,
            rule.age ? std::optional(now - *rule.age * 1000) : std::nullopt,
            old_through,
            age_scan_max,
            rule.keep_from_snapshot,
            rule.keep_latest,
            rule.expire_after.has_value()
        );
    return query(
        query_file("retention/inspect_streams"), rows, occupied_attribute, protected_stream_prefix
    );
}

} // namespace

awaitable<std::vector<retention_state>> inspect_streams(
    connection& db, std::vector<ruled_stream> streams, std::int64_t now, deadline_t deadline
) {
    const result rows = co_await ask_with_index_plans(db, inspect_query(streams, now), deadline);
    std::vector<retention_state> states;
    for (const ruled_stream& stream : streams)
        states.emplace_back().info.stream = stream.name;
    column_arrays<std::string_view, std::size_t, bool> endangered;
    for (const inspected_row& row : rows.all<inspected_row>()) {
        const ruled_stream& stream = streams.at(row.index);
        states[row.index] = row.to_state(stream.name);
        const bool has_expired = may_have_expired(stream.rule, states[row.index].info, now);
        if (row.has_captures && (has_expired || may_delete_rows(stream.rule)))
            endangered.add_row(stream.name, row.index, has_expired);
    }
    if (endangered.empty()) co_return states;

    query select(query_file("retention/captured_streams"), endangered);
    const result captured = co_await ask_with_index_plans(db, std::move(select), deadline);
    std::vector<ruled_stream> compacted;
    std::vector<std::size_t> indexes;
    for (const auto& [index, is_needed] : captured.all<std::size_t, bool>()) {
        states.at(index).is_needed_by_capture = is_needed;
        if (!may_delete_rows(streams[index].rule)) continue;
        states[index].is_captured = true;
        compacted.push_back({streams[index].name, {.keep_latest = true}});
        indexes.push_back(index);
    }
    if (compacted.empty()) co_return states;

    const result again = co_await ask_with_index_plans(db, inspect_query(compacted, now), deadline);
    for (const inspected_row& row : again.all<inspected_row>()) {
        retention_state& state = states[indexes.at(row.index)];
        state.tombstone = row.tombstone;
        state.tombstone_at = row.tombstone_at;
    }
    co_return states;
}

awaitable<size_lists>
read_size_lists(connection& db, std::vector<size_request> ranges, deadline_t deadline) {
    column_arrays<std::string_view, offset_t, offset_t> wanted;
    for (const size_request& range : ranges)
        wanted.add_row(range.stream, range.after, range.through);
    query select(query_file("retention/payload_sizes"), wanted);
    const result rows = co_await ask_with_index_plans(db, std::move(select), deadline);
    size_lists sizes(ranges.size());
    for (const auto& [index, size] : rows.all<std::size_t, std::uint32_t>())
        sizes.at(index).push_back(size);
    co_return sizes;
}

awaitable<lifetime_lists>
read_lifetime_lists(connection& db, std::vector<lifetime_request> ranges, deadline_t deadline) {
    column_arrays<std::string_view, offset_t, std::int64_t> wanted;
    for (const lifetime_request& range : ranges)
        wanted.add_row(range.stream, range.after, range.limit);
    query select(query_file("retention/row_lifetimes"), wanted, offset_max);
    const result rows = co_await ask_with_index_plans(db, std::move(select), deadline);
    lifetime_lists lists(ranges.size());
    for (const auto& [index, event] : rows.all<std::size_t, row_lifetime>())
        lists.at(index).push_back(event);
    co_return lists;
}

awaitable<std::vector<std::string>> list_protected_streams(connection& db, deadline_t deadline) {
    constexpr const char* sql = R"(
        SELECT substr(key, length($1) + 1) FROM streamld.meta WHERE starts_with(key, $1) ORDER BY key COLLATE "C" LIMIT 100)";
    const result rows = co_await ask(db, query(sql, protected_stream_prefix), deadline);
    co_return rows.all<std::string>();
}

/// claim_lease.sql describes a lease.
awaitable<std::vector<std::string>> list_leader_reports(connection& db, deadline_t deadline) {
    constexpr const char* sql = R"(
        SELECT substring(value, '^[^ ]+ [^ ]+ (.+)$')
        FROM streamld.meta
        WHERE CASE WHEN starts_with(key, 'retention_leader:')
            THEN split_part(value, ' ', 2)::bigint - date_part('epoch', now()) * 1000 BETWEEN 0 AND 10000 END
        LIMIT 100)";
    const result rows = co_await ask(db, query(sql), deadline);
    co_return rows.all<std::string>();
}

} // namespace streamld::store::postgres
