#pragma once
// Rules of retention and JSON Schemas as statements and rows. The engine's loop; throws
// store::error.

#include "store/postgres/libpq/connection.hpp"
#include "store/schema_rule.hpp"

#include <vector>

namespace streamld::store::postgres {

/// The columns of a retention_rule, from the table `r`.
inline constexpr const char* rule_columns_sql = R"(
    r.name, r.is_prefix, r.count, r.age, r.bytes, r.expire_after, r.expire_at, r.guard_consumers,
    r.keep_latest, r.keep_from_snapshot, r.tombstone_age, r.close_after)";

[[nodiscard]] query set_rule_query(const retention_rule& rule);
[[nodiscard]] query remove_rule_query(const retention_scope& scope);

/// Those of the kind of `from`, from its name on.
boost::asio::awaitable<std::vector<retention_rule>>
list_rules(connection& db, retention_scope from, std::size_t limit, deadline_t deadline);

[[nodiscard]] query set_schema_query(const schema_rule& rule);
[[nodiscard]] query remove_schema_query(const retention_scope& scope);

/// As rule_store::schemas().
boost::asio::awaitable<std::optional<schema_rules>>
read_schemas(connection& db, std::optional<std::int64_t> known_version, deadline_t deadline);

/// As backend::schemas().
boost::asio::awaitable<std::optional<schema_rules>>
read_schema_of(connection& db, retention_scope scope, deadline_t deadline);

} // namespace streamld::store::postgres
