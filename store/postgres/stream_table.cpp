#include "store/postgres/stream_table.hpp"

#include "store/common/json_text.hpp"
#include "store/common/refusals.hpp"
#include "store/postgres/rule_tables.hpp"
#include "store/postgres/write_transaction.hpp"

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

// The columns of stream_row. A function's result lacks close_reason, so a join can supply it.
constexpr const char* select_stream_row = R"(
SELECT s.epoch, s.head, s.horizon, s.is_closed, s.floor, s.purged_through, s.has_trimmed_snapshot, close_reason,
    s.created_at, s.last_event_at)";

/// `select` must return the streams with their names, in byte order.
awaitable<std::vector<stream_info>>
read_streams_with_prefix(connection& db, query select, std::string prefix, deadline_t deadline) {
    const result rows = co_await ask(db, std::move(select), deadline);
    std::vector<stream_info> streams;
    for (auto& [stream, name] : rows.all<stream_row, std::string>())
        if (name.starts_with(prefix)) streams.push_back(stream.to_info(std::move(name)));
    co_return streams;
}

} // namespace

stream_bounds bounds_row::to_bounds() const {
    stream_bounds bounds;
    bounds.exists = epoch.has_value();
    bounds.epoch = epoch.value_or("");
    bounds.head = head;
    bounds.horizon = horizon;
    bounds.is_closed = is_closed;
    bounds.kept_after = floor < horizon ? floor : offset_max;
    bounds.purged_through = purged_through;
    bounds.has_trimmed_snapshot = has_trimmed_snapshot;
    bounds.is_abandoned = is_closed && close_reason;
    return bounds;
}

stream_info stream_row::to_info(std::string name) const {
    return {std::move(name), bounds.to_bounds(), created_at, last_event_at};
}

std::string select_streams(const char* more_columns, const char* clauses) {
    return std::string(select_stream_row) + more_columns + "\nFROM " + all_streams_sql + " AS s\n" +
           clauses;
}

std::string select_stream_from_call(const char* more_columns, const char* call) {
    return std::string(select_stream_row) + more_columns + "\nFROM " + call +
           " AS s\nLEFT JOIN (SELECT close_reason FROM " + all_streams_sql +
           " AS t WHERE name = $1) AS r ON true";
}

query find_stream_query(const std::string& stream) {
    return query(select_streams("", "WHERE s.name = $1"), stream);
}

query mark_abandoned_query(const std::vector<std::string>& streams) {
    constexpr const char* sql = R"(
        UPDATE streamld.stream_head
        SET close_reason = 'abandoned'
        WHERE ctid = ANY (ARRAY(SELECT (streamld.lock_stream(name)).head_row FROM unnest($1) AS name)))";
    return query(sql, streams);
}

awaitable<stream_bounds>
bounds_or_deletion(connection& db, bounds_row found, std::string stream, deadline_t deadline) {
    if (found.epoch) co_return found.to_bounds();
    query select("SELECT head FROM streamld.deleted_stream WHERE name = $1", stream);
    const result rows = co_await ask(db, std::move(select), deadline);
    stream_bounds bounds;
    bounds.head = bounds.horizon = rows.first<offset_t>().value_or(0);
    co_return bounds;
}

awaitable<std::optional<stream_info>>
find_stream(connection& db, std::string stream, deadline_t deadline) {
    const result rows = co_await ask(db, find_stream_query(stream), deadline);
    const auto found = rows.first<stream_row>();
    if (!found) co_return std::nullopt;
    co_return found->to_info(std::move(stream));
}

awaitable<std::vector<stream_info>> list_streams(
    connection& db, std::string prefix, std::string after, std::size_t limit, deadline_t deadline
) {
    constexpr const char* clauses = "WHERE s.name > $1 AND s.name >= $2 ORDER BY s.name LIMIT $3";
    query select(select_streams(", s.name", clauses), after, prefix, limit);
    return read_streams_with_prefix(db, std::move(select), prefix, deadline);
}

awaitable<std::vector<stream_info>>
find_named_streams(connection& db, std::vector<std::string> names, deadline_t deadline) {
    std::erase_if(names, [](const std::string& name) { return !is_plain_utf8(name); });
    query select(select_streams(", s.name", "WHERE s.name = ANY ($1) ORDER BY s.name"), names);
    return read_streams_with_prefix(db, std::move(select), "", deadline);
}

awaitable<std::vector<offset_t>>
find_deleted_heads(connection& db, std::vector<std::string> names, deadline_t deadline) {
    constexpr const char* sql = R"(
        SELECT coalesce((SELECT head FROM streamld.deleted_stream WHERE name = wanted.name), 0)
        FROM unnest($1) WITH ORDINALITY AS wanted (name, place)
        ORDER BY place)";
    const result rows = co_await ask(db, query(sql, names), deadline);
    co_return rows.all<offset_t>();
}

awaitable<described_stream> describe_stream(
    connection& db, std::string stream, std::vector<std::string> attributes, deadline_t deadline
) {
    std::erase_if(attributes, [](const std::string& name) {
        return !is_utf8(name) || name.find('\0') != std::string::npos;
    });
    // This returns a row for each attribute, and at least one. A rule can precede its stream.
    const std::string sql = select_stream_row + std::string(", a.name, a.value, ") +
                            rule_columns_sql + R"(
        FROM (SELECT) AS always
        LEFT JOIN (SELECT * FROM )" +
                            all_streams_sql + R"( AS t WHERE name = $1 LIMIT 1) AS s ON true
        LEFT JOIN LATERAL (SELECT name, value FROM streamld.attribute WHERE stream_id = s.id AND name = ANY ($2)) AS a ON true
        LEFT JOIN streamld.retention_rule AS r ON NOT r.is_prefix AND r.name = $1)";
    using attribute = std::pair<std::string, std::string>;
    const result rows = co_await ask(db, query(sql, stream, attributes), deadline);
    described_stream described;
    bounds_row found;
    for (auto& [row, pair, rule] :
         rows.all<stream_row, std::optional<attribute>, std::optional<retention_rule>>()) {
        found = row.bounds;
        described.info = row.to_info(stream);
        described.rule = std::move(rule);
        if (pair) described.attributes.insert(std::move(*pair));
    }
    described.info.bounds = co_await bounds_or_deletion(db, found, stream, deadline);
    co_return described;
}

awaitable<created_stream> create_stream(connection& db, std::string stream, deadline_t deadline) {
    query call(select_stream_from_call(", s.is_new", "streamld.create_stream($1)"), stream);
    const result rows = co_await write_durably(db, std::move(call), deadline);
    const auto [row, is_new] = rows.one<stream_row, bool>();
    co_return created_stream{.info = row.to_info(std::move(stream)), .is_new = is_new};
}

awaitable<stream_info> delete_stream(
    connection& db, const commit_hooks& hooks, delete_request request, deadline_t deadline
) {
    enum class outcome { deleted, unknown_stream, consumers_behind, precondition };
    // The expected epoch can be any bytes, but the server accepts only UTF-8 as text.
    constexpr const char* function =
        "streamld.remove_stream($1, $2, nullif(encode($3, 'escape'), ''), $4, false)";
    query call(
        select_stream_from_call(", s.status, s.id", function),
        request.stream,
        request.expected_head,
        bytea{request.expected_epoch},
        request.guard_consumers
    );
    const result rows = co_await write_durably(db, std::move(call), deadline);
    const auto [row, status, id] = rows.one<stream_row, outcome, std::int64_t>();
    const offset_t head = row.bounds.head;
    if (status == outcome::unknown_stream) throw unknown_stream();
    if (status == outcome::consumers_behind) throw consumers_behind(head);
    if (status == outcome::precondition)
        throw request.expected_head.value_or(head) != head ? another_head(head)
                                                           : another_epoch(head);
    const stream_deletion deletion{id, row.to_info(std::move(request.stream))};
    hooks.deleted(deletion);
    co_return deletion.info;
}

} // namespace streamld::store::postgres
