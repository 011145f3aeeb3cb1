#pragma once
// What /metrics says of rules. Those for single streams come and go with their streams, so only
// those for prefixes have a label. Any thread.

#include "retention/rule_registry.hpp"

#include <functional>
#include <string>
#include <string_view>

namespace streamld::retention {

[[nodiscard]] std::string rule_metrics(
    const rule_registry& registry, const std::function<bool(std::string_view prefix)>& is_visible
);

} // namespace streamld::retention
