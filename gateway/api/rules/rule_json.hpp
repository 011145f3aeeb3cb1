#pragma once
// A rule of retention as clients write and read it (docs/operations/retention.md). Any thread.

#include "retention/rule_registry.hpp"

#include <string>
#include <string_view>

namespace streamld::api {

/// The body of a PUT, which may be an answer about the same scope. Throws problem invalid-payload.
[[nodiscard]] store::retention_rule read_rule(store::retention_scope scope, std::string_view body);

/// `warnings` is a JSON array, or empty.
void append_rule(
    std::string& out,
    const retention::sourced_rule& which,
    const retention::rule_registry& registry,
    std::string_view warnings = {}
);

} // namespace streamld::api
