#pragma once

// The statements that read JSON Schemas with their stamps. Constants; any thread.

namespace streamld::store::sqlite::queries {

inline constexpr const char* all_schemas = R"(
SELECT name, is_prefix, schema, is_enforced, stamp
FROM streamld_schema_rule
ORDER BY name, is_prefix)";

inline constexpr const char* schema_of_scope = R"(
SELECT name, is_prefix, schema, is_enforced, stamp
FROM streamld_schema_rule
WHERE is_prefix = ?1 AND name = ?2)";

} // namespace streamld::store::sqlite::queries
