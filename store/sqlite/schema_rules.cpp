#include "store/sqlite/schema_rules.hpp"

#include "store/sqlite/life_queries.hpp"
#include "store/sqlite/schema.hpp"

namespace streamld::store::sqlite {

namespace {

bool keeps_schemas(connection& db) {
    return db.integer_of(queries::has_schema_table) != 0;
}

} // namespace

std::optional<schema_rules>
read_schemas(connection& db, std::optional<std::int64_t> known_version) {
    schema_rules found;
    const bool has_table = keeps_schemas(db);
    if (has_table) found.version = db.integer_of(queries::schemas_version);
    if (known_version == found.version) return std::nullopt;
    if (!has_table) return found;
    statement query(db, queries::list_schemas);
    while (query.step()) {
        schema_rule& rule = found.rules.emplace_back();
        rule.scope.name = query.bytes(0);
        rule.scope.is_prefix = query.integer(1) != 0;
        rule.schema = query.bytes(2);
        rule.is_enforced = query.integer(3) != 0;
    }
    return found;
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
