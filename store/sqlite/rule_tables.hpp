#pragma once
// Retention rules and JSON Schemas, with the meanings that backend/ gives them. The functions run
// in the caller's transaction, on the connection's thread.

#include "store/schema_rule.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

[[nodiscard]] std::vector<retention_rule>
list_rules(connection& db, bool of_prefixes, const std::string& from, std::size_t limit);
[[nodiscard]] std::optional<retention_rule> find_rule(connection& db, const std::string& stream);
void save_rule(connection& db, const retention_rule& rule);
void delete_rule(connection& db, const retention_scope& scope);

[[nodiscard]] std::optional<schema_rules>
read_schemas(connection& db, std::optional<std::int64_t> known_version);
[[nodiscard]] std::optional<schema_rules>
read_schema_of(connection& db, const retention_scope& scope);
void save_schema(connection& db, const schema_rule& rule);
void delete_schema(connection& db, const retention_scope& scope);

} // namespace streamld::store::sqlite
