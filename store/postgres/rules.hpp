#pragma once
// Rules of retention as statements and rows. See additions/0006_retention.sql. The engine's loop;
// throws store::error.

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

} // namespace streamld::store::postgres
