#include "store/postgres/rule_tables.hpp"

#include "store/common/json_text.hpp"

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr const char* select_schemas =
    "SELECT name, is_prefix, schema, is_enforced, stamp FROM streamld.schema_rule ";

schema_rules to_schema_rules(const result& rows) {
    schema_rules found;
    for (auto& [rule, stamp] : rows.all<schema_rule, std::int64_t>()) {
        found.rules.push_back(std::move(rule));
        found.version += found.stamps.emplace_back(stamp);
    }
    return found;
}

/// The first parameters are the stream and the prefix. The statement must call its function in
/// FROM; see 006_drop_support_for_old_gateways.sql.
query query_about(const retention_scope& scope, std::string sql) {
    const std::optional<std::string_view> name = scope.name;
    return query(
        std::move(sql), scope.is_prefix ? std::nullopt : name, scope.is_prefix ? name : std::nullopt
    );
}

} // namespace

query set_rule_query(const retention_rule& rule) {
    query call = query_about(
        rule.scope,
        "SELECT FROM streamld.set_retention($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12)"
    );
    call.bind(rule.count, rule.age, rule.bytes, rule.expire_after, rule.expire_at);
    call.bind(rule.guard_consumers, rule.keep_latest, rule.keep_from_snapshot, rule.tombstone_age);
    call.bind(rule.close_after);
    return call;
}

query remove_rule_query(const retention_scope& scope) {
    return query_about(scope, "SELECT FROM streamld.remove_retention($1, $2)");
}

awaitable<std::vector<retention_rule>>
list_rules(connection& db, retention_scope from, std::size_t limit, deadline_t deadline) {
    if (!is_utf8(from.name)) throw error(errc::invalid_name, "the name is not valid UTF-8");
    const std::string sql = std::string("SELECT ") + rule_columns_sql + R"(
        FROM streamld.retention_rule AS r
        WHERE is_prefix = $1 AND name >= $2
        ORDER BY name
        LIMIT $3)";
    query select(sql, from.is_prefix, as_lower_bound(from.name), limit);
    const result rows = co_await ask(db, std::move(select), deadline);
    co_return rows.all<retention_rule>();
}

query set_schema_query(const schema_rule& rule) {
    query call = query_about(rule.scope, "SELECT FROM streamld.set_schema($1, $2, $3, $4)");
    call.bind(rule.schema, rule.is_enforced ? "enforce" : "count");
    return call;
}

query remove_schema_query(const retention_scope& scope) {
    return query_about(scope, "SELECT FROM streamld.remove_schema($1, $2)");
}

awaitable<std::optional<schema_rules>>
read_schemas(connection& db, std::optional<std::int64_t> known_version, deadline_t deadline) {
    query sum("SELECT coalesce(sum(stamp), 0)::bigint FROM streamld.schema_rule");
    const result version = co_await ask(db, std::move(sum.allow_prepare()), deadline);
    if (known_version == version.one<std::int64_t>()) co_return std::nullopt;
    query select(select_schemas + std::string("ORDER BY name, is_prefix"));
    const result rows = co_await ask(db, std::move(select), deadline);
    schema_rules found = to_schema_rules(rows);
    if (known_version == found.version) co_return std::nullopt;
    co_return found;
}

awaitable<std::optional<schema_rules>>
read_schema_of(connection& db, retention_scope scope, deadline_t deadline) {
    const std::string sql = select_schemas + std::string("WHERE is_prefix = $1 AND name = $2");
    const result rows = co_await ask(db, query(sql, scope.is_prefix, scope.name), deadline);
    co_return to_schema_rules(rows);
}

} // namespace streamld::store::postgres
