#include "store/sqlite/schema_rules.hpp"

#include "store/sqlite/life_queries.hpp"
#include "store/sqlite/schema.hpp"
#include "store/sqlite/schema_queries.hpp"

namespace streamld::store::sqlite {

namespace {

bool keeps_schemas(connection& db) {
    return db.integer_of(queries::has_schema_table) != 0;
}

schema_rules schemas_in(statement& query) {
    schema_rules found;
    while (query.step()) {
        schema_rule& rule = found.rules.emplace_back();
        rule.scope.name = query.bytes(0);
        rule.scope.is_prefix = query.integer(1) != 0;
        rule.schema = query.bytes(2);
        rule.is_enforced = query.integer(3) != 0;
        found.version += found.stamps.emplace_back(query.integer(4));
    }
    return found;
}

} // namespace

std::optional<schema_rules>
read_schemas(connection& db, std::optional<std::int64_t> known_version) {
    const bool has_table = keeps_schemas(db);
    if (known_version == (has_table ? db.integer_of(queries::schemas_version) : 0))
        return std::nullopt;
    if (!has_table) return schema_rules{};
    statement query(db, queries::all_schemas);
    return schemas_in(query);
}

schema_rules read_schema_of(connection& db, const retention_scope& scope) {
    if (!keeps_schemas(db)) return {};
    statement query(db, queries::schema_of_scope);
    query.bind(1, std::int64_t{scope.is_prefix}).bind_text(2, scope.name);
    return schemas_in(query);
}

void save_schema(connection& db, const std::string& path, const schema_rule& rule) {
    if (!keeps_schemas(db)) make_additions(db, path);
    statement save(db, queries::save_schema);
    save.bind(1, std::int64_t{rule.scope.is_prefix}).bind_text(2, rule.scope.name);
    save.bind(3, std::int64_t{rule.is_enforced}).bind_text(4, rule.schema).run();
}

void delete_schema(connection& db, const retention_scope& scope) {
    if (!keeps_schemas(db)) return;
    statement remove(db, queries::remove_schema);
    remove.bind(1, std::int64_t{scope.is_prefix}).bind_text(2, scope.name).run();
}

} // namespace streamld::store::sqlite
