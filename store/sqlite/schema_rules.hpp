#pragma once
// JSON Schemas as one connection sees them, inside its caller's transaction. A store that has not
// got their table yet has none, and gets it with the first.

#include "store/schema_rule.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

/// As engine::schemas().
[[nodiscard]] std::optional<schema_rules>
read_schemas(connection& db, std::optional<std::int64_t> known_version);
/// As engine::schema_of().
[[nodiscard]] schema_rules read_schema_of(connection& db, const retention_scope& scope);
void save_schema(connection& db, const std::string& path, const schema_rule& rule);
void delete_schema(connection& db, const retention_scope& scope);

} // namespace streamld::store::sqlite
