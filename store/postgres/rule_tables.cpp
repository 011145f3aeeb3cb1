#include "store/postgres/rule_tables.hpp"

#include "store/common/json_text.hpp"

#include <utility>

namespace streamld::store::postgres {

namespace {

constexpr const char* rules_statement = R"(
SELECT is_prefix, name, count, age, bytes, expire_after, expire_at, guard_consumers,
    keep_latest, keep_from_snapshot, tombstone_age, close_after
FROM streamld.retention_rule
WHERE is_prefix = $1 AND name >= $2
ORDER BY name
LIMIT $3)";

constexpr const char* schemas_version_statement = R"(
SELECT coalesce(sum(stamp), 0)::bigint
FROM streamld.schema_rule)";

constexpr const char* schemas_statement = R"(
SELECT name, is_prefix, schema, is_enforced, stamp
FROM streamld.schema_rule
ORDER BY name, is_prefix)";

constexpr const char* schema_of_scope_statement = R"(
SELECT name, is_prefix, schema, is_enforced, stamp
FROM streamld.schema_rule
WHERE is_prefix = $1 AND name = $2)";

schema_rules schemas_in(const result& rows) {
    schema_rules found;
    for (int row = 0; row < rows.rows(); ++row) {
        schema_rule& rule = found.rules.emplace_back();
        rule.scope.name = rows.text(row, 0);
        rule.scope.is_prefix = rows.boolean(row, 1);
        rule.schema = rows.text(row, 2);
        rule.is_enforced = rows.boolean(row, 3);
        found.version += found.stamps.emplace_back(rows.integer(row, 4));
    }
    return found;
}

/// The first parameters are the stream and the prefix. The statement must call its function in
/// FROM, or reject_format_1() in the schema takes it for that of an old gateway.
query query_about(const retention_scope& scope, const char* statement) {
    query call(statement);
    if (scope.is_prefix) {
        call.null(type_oid::text).text(scope.name);
    } else {
        call.text(scope.name).null(type_oid::text);
    }
    return call;
}

} // namespace

query set_rule_query(const retention_rule& rule) {
    // The function lacks close_after until the owner of the schema has applied update_sql().
    std::string sql =
        "SELECT FROM streamld.set_retention($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11";
    sql += rule.close_after ? ", close_after => $12)" : ")";
    query call = query_about(rule.scope, sql.c_str());
    for (const auto& limit : {rule.count, rule.age, rule.bytes, rule.expire_after, rule.expire_at})
        call.integer_or_null(limit);
    call.boolean(rule.guard_consumers).boolean(rule.keep_latest).boolean(rule.keep_from_snapshot);
    call.integer_or_null(rule.tombstone_age);
    if (rule.close_after) call.integer(*rule.close_after);
    return call;
}

query remove_rule_query(const retention_scope& scope) {
    return query_about(scope, "SELECT FROM streamld.remove_retention($1, $2)");
}

retention_rule rule_in(const result& rows, int row, int first) {
    retention_rule rule;
    rule.scope.is_prefix = rows.boolean(row, first);
    rule.scope.name = rows.text(row, first + 1);
    int column = first + 2;
    for (auto* limit : {&rule.count, &rule.age, &rule.bytes, &rule.expire_after, &rule.expire_at}) {
        if (!rows.is_null(row, column)) *limit = rows.integer(row, column);
        ++column;
    }
    rule.guard_consumers = rows.boolean(row, column);
    rule.keep_latest = rows.boolean(row, column + 1);
    rule.keep_from_snapshot = rows.boolean(row, column + 2);
    if (!rows.is_null(row, column + 3)) rule.tombstone_age = rows.integer(row, column + 3);
    if (!rows.is_null(row, column + 4)) rule.close_after = rows.integer(row, column + 4);
    return rule;
}

boost::asio::awaitable<std::vector<retention_rule>>
list_rules(connection& db, retention_scope from, std::size_t limit, deadline_t deadline) {
    if (!is_utf8(from.name)) throw error(errc::invalid_name, "the name is not valid UTF-8");
    std::vector<retention_rule> found;
    query what(rules_statement);
    what.boolean(from.is_prefix).text(as_lower_bound(from.name)).integer(as_limit(limit));
    const result rows = co_await ask(db, std::move(what), deadline);
    for (int row = 0; row < rows.rows(); ++row)
        found.push_back(rule_in(rows, row, 0));
    co_return found;
}

query set_schema_query(const schema_rule& rule) {
    query call = query_about(rule.scope, "SELECT FROM streamld.set_schema($1, $2, $3, $4)");
    call.text(rule.schema).text(rule.is_enforced ? "enforce" : "count");
    return call;
}

query remove_schema_query(const retention_scope& scope) {
    return query_about(scope, "SELECT FROM streamld.remove_schema($1, $2)");
}

boost::asio::awaitable<std::optional<schema_rules>>
read_schemas(connection& db, std::optional<std::int64_t> known_version, deadline_t deadline) {

    query sum(schemas_version_statement);
    sum.allow_prepare();
    const result version = co_await ask(db, std::move(sum), deadline);
    if (known_version == version.integer(0, 0)) co_return std::nullopt;
    query all(schemas_statement);
    const result rows = co_await ask(db, std::move(all), deadline);
    schema_rules found = schemas_in(rows);
    if (known_version == found.version) co_return std::nullopt;
    co_return found;
}

boost::asio::awaitable<std::optional<schema_rules>>
read_schema_of(connection& db, retention_scope scope, deadline_t deadline) {
    query one(schema_of_scope_statement);
    one.boolean(scope.is_prefix).text(scope.name);
    const result rows = co_await ask(db, std::move(one), deadline);
    co_return schemas_in(rows);
}

} // namespace streamld::store::postgres
