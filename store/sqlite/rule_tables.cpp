#include "store/sqlite/rule_tables.hpp"

namespace streamld::store::sqlite {

namespace {

schema_rules schemas_in(const row_scope& row) {
    schema_rules found;
    while (row->step()) {
        auto [rule, stamp] = row->get<schema_rule, std::int64_t>();
        found.rules.push_back(std::move(rule));
        found.version += found.stamps.emplace_back(stamp);
    }
    return found;
}

} // namespace

std::vector<retention_rule>
list_rules(connection& db, bool of_prefixes, const std::string& from, std::size_t limit) {
    constexpr const char* sql = R"(
        SELECT name, is_prefix, count, age, bytes, expire_after, expire_at, guard_consumers, keep_latest,
            keep_from_snapshot, tombstone_age, close_after
        FROM streamld_rule
        WHERE is_prefix = ?1 AND name >= ?2
        ORDER BY name
        LIMIT ?3)";
    return db.all<retention_rule>(sql, of_prefixes, from, limit);
}

std::optional<retention_rule> find_rule(connection& db, const std::string& stream) {
    auto next = list_rules(db, false, stream, 1);
    if (next.empty() || next.front().scope.name != stream) return std::nullopt;
    return std::move(next.front());
}

void save_rule(connection& db, const retention_rule& rule) {
    statement& insert = db.prepared(R"(
        INSERT OR REPLACE INTO streamld_rule (
            is_prefix, name, count, age, bytes, expire_after, expire_at, guard_consumers,
            keep_latest, keep_from_snapshot, tombstone_age, close_after)
        VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8, ?9, ?10, ?11, ?12))");
    insert.bind_from(1, rule.scope.is_prefix, rule.scope.name, rule.count, rule.age, rule.bytes);
    insert.bind_from(6, rule.expire_after, rule.expire_at, rule.guard_consumers);
    insert
        .bind_from(
            9, rule.keep_latest, rule.keep_from_snapshot, rule.tombstone_age, rule.close_after
        )
        .run();
}

void delete_rule(connection& db, const retention_scope& scope) {
    constexpr const char* sql = "DELETE FROM streamld_rule WHERE is_prefix = ?1 AND name = ?2";
    db.run(sql, scope.is_prefix, scope.name);
}

std::optional<schema_rules>
read_schemas(connection& db, std::optional<std::int64_t> known_version) {
    if (known_version == db.integer("SELECT sum(stamp) FROM streamld_schema_rule").value_or(0))
        return std::nullopt;
    return schemas_in(db.query(R"(
        SELECT name, is_prefix, schema, is_enforced, stamp
        FROM streamld_schema_rule
        ORDER BY name, is_prefix)"));
}

std::optional<schema_rules> read_schema_of(connection& db, const retention_scope& scope) {
    constexpr const char* sql = R"(
        SELECT name, is_prefix, schema, is_enforced, stamp
        FROM streamld_schema_rule
        WHERE is_prefix = ?1 AND name = ?2)";
    return schemas_in(db.query(sql, scope.is_prefix, scope.name));
}

void save_schema(connection& db, const schema_rule& rule) {
    constexpr const char* sql = R"(
        INSERT OR REPLACE INTO streamld_schema_rule (is_prefix, name, stamp, is_enforced, schema)
        VALUES (?1, ?2, random() >> 24, ?3, ?4))";
    db.run(sql, rule.scope.is_prefix, rule.scope.name, rule.is_enforced, rule.schema);
}

void delete_schema(connection& db, const retention_scope& scope) {
    constexpr const char* sql =
        "DELETE FROM streamld_schema_rule WHERE is_prefix = ?1 AND name = ?2";
    db.run(sql, scope.is_prefix, scope.name);
}

} // namespace streamld::store::sqlite
