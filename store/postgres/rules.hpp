#pragma once
// Rules of retention and JSON Schemas as statements and rows. See additions/0006_retention.sql and
// 0013_schemas.sql. The engine's loop; throws store::error.

#include "store/postgres/known_additions.hpp"

#include <vector>

namespace streamld::store::postgres {

[[nodiscard]] query set_rule_query(const retention_rule& rule);
[[nodiscard]] query remove_rule_query(const retention_scope& scope);

/// Columns is_prefix, name, count, age, bytes, expire_after, expire_at, guard_consumers from
/// `first` on.
[[nodiscard]] retention_rule rule_in(const result& rows, int row, int first);

/// Those of the kind of `from`, from its name on. A schema without the additions has none.
boost::asio::awaitable<std::vector<retention_rule>> list_rules(
    connection& db,
    known_additions& additions,
    retention_scope from,
    std::size_t limit,
    deadline_t deadline
);

[[nodiscard]] query set_schema_query(const schema_rule& rule);
[[nodiscard]] query remove_schema_query(const retention_scope& scope);

/// Throws additions_missing() where these two would fail for it.
boost::asio::awaitable<void> require_schema_table(connection& db, deadline_t deadline);

/// As engine::schemas(). A database without their table has none.
boost::asio::awaitable<std::optional<schema_rules>>
read_schemas(connection& db, std::optional<std::int64_t> known_version, deadline_t deadline);

/// As engine::schema_of().
boost::asio::awaitable<std::optional<schema_rules>>
read_schema_of(connection& db, retention_scope scope, deadline_t deadline);

} // namespace streamld::store::postgres
