#pragma once

// The statements about deleted streams, rules and attributes.

namespace streamld::store::sqlite::queries {

inline constexpr const char* delete_stream = R"(
INSERT INTO streamld_delete (stream)
VALUES (?1))";

inline constexpr const char* find_deletion = R"(
SELECT head, changed
FROM streamld_deleted
WHERE name = ?1)";

inline constexpr const char* deletions_since = R"(
SELECT name, head, changed
FROM streamld_deleted
WHERE changed > ?1
ORDER BY changed
LIMIT ?2)";

inline constexpr const char* list_rules = R"(
SELECT name, count, age, bytes, expire_after, expire_at, guard_consumers
FROM streamld_rule
WHERE is_prefix = ?1 AND name >= ?2
ORDER BY name
LIMIT ?3)";

inline constexpr const char* save_rule = R"(
INSERT OR REPLACE INTO streamld_rule
    (is_prefix, name, count, age, bytes, expire_after, expire_at, guard_consumers)
VALUES (?1, ?2, ?3, ?4, ?5, ?6, ?7, ?8))";

inline constexpr const char* remove_rule = R"(
DELETE FROM streamld_rule
WHERE is_prefix = ?1 AND name = ?2)";

inline constexpr const char* find_attribute = R"(
SELECT value
FROM streamld_attribute
WHERE stream = ?1 AND name = ?2)";

inline constexpr const char* save_attribute = R"(
INSERT OR REPLACE INTO streamld_attribute (stream, name, value)
VALUES (?1, ?2, ?3))";

inline constexpr const char* has_schema_table = R"(
SELECT count(*)
FROM sqlite_schema
WHERE name = 'streamld_schema_rule')";

inline constexpr const char* schemas_version = R"(
SELECT coalesce(sum(stamp), 0)
FROM streamld_schema_rule)";

inline constexpr const char* save_schema = R"(
INSERT OR REPLACE INTO streamld_schema_rule (is_prefix, name, stamp, is_enforced, schema)
VALUES (?1, ?2, random() >> 24, ?3, ?4))";

inline constexpr const char* remove_schema = R"(
DELETE FROM streamld_schema_rule
WHERE is_prefix = ?1 AND name = ?2)";

} // namespace streamld::store::sqlite::queries
