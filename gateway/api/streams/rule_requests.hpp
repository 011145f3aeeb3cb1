#pragma once
// Which streams a request about rules of retention or about schemas means, and whether it may.
// On the session's shard; throws problem.

#include "api/exchange/exchange.hpp"

namespace streamld::api {

/// Admission has judged the right to a stream, but not that to a prefix.
[[nodiscard]] store::retention_scope granted_scope(const exchange& request);
/// The same, for a new rule.
[[nodiscard]] store::retention_scope settable_scope(const exchange& request);
[[nodiscard]] bool may_change(const access& rights, const store::retention_scope& scope);

/// "stream" or "prefix".
[[nodiscard]] std::string_view scope_member(const store::retention_scope& scope) noexcept;

/// Lists are in the byte order of these: prefixes first.
[[nodiscard]] std::string place_in_list(const store::retention_scope& scope);

struct scope_listing {
    std::string after;                     // A place in the list; empty before the first.
    store::retention_scope from{"", true}; // The same as a scope.
    std::size_t limit = 0;
};

[[nodiscard]] scope_listing read_listing(const parameters& query);

} // namespace streamld::api
