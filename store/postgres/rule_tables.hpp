#pragma once
// Rules of retention and JSON Schemas as statements and rows. The engine's loop; throws
// store::error.

#include "store/postgres/libpq/connection.hpp"

#include <vector>

namespace streamld::store::postgres {

[[nodiscard]] query set_rule_query(const retention_rule& rule);
[[nodiscard]] query remove_rule_query(const retention_scope& scope);

/// Reads the columns of retention_rule from is_prefix to close_after, starting at `first`.
[[nodiscard]] retention_rule rule_in(const result& rows, int row, int first);

/// Those of the kind of `from`, from its name on.
boost::asio::awaitable<std::vector<retention_rule>>
list_rules(connection& db, retention_scope from, std::size_t limit, deadline_t deadline);

[[nodiscard]] query set_schema_query(const schema_rule& rule);
[[nodiscard]] query remove_schema_query(const retention_scope& scope);

/// As engine::schemas().
boost::asio::awaitable<std::optional<schema_rules>>
read_schemas(connection& db, std::optional<std::int64_t> known_version, deadline_t deadline);

/// As engine::schema_of().
boost::asio::awaitable<std::optional<schema_rules>>
read_schema_of(connection& db, retention_scope scope, deadline_t deadline);

} // namespace streamld::store::postgres
