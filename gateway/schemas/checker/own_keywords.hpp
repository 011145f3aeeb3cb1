#pragma once
// The keywords that valijson 1.0 cannot be given: it matches with std::regex, whose stack
// overflows, compares all pairs of items and each value of an enum, takes 19.99 for no multiple of
// 0.01, and tells a link neither which item nor which name is meant. Any thread.

#include "schemas/checker/pattern.hpp"

#include <optional>
#include <set>
#include <utility>

namespace streamld::schemas {

struct member_rules {
    std::set<std::string, std::less<>> named;            // properties
    std::vector<std::pair<pattern, node_id>> by_pattern; // patternProperties
    std::optional<node_id> for_others;                   // additionalProperties
};

[[nodiscard]] keyword among(const boost::json::array& values, std::string detail);
[[nodiscard]] keyword matching(pattern wanted, std::string detail);
[[nodiscard]] keyword multiple_of(double divisor, std::string detail);
[[nodiscard]] keyword unique_items();
[[nodiscard]] keyword containing(node_id node, std::int64_t least, std::int64_t most);
[[nodiscard]] keyword with_names(node_id node);
[[nodiscard]] keyword with_members(member_rules rules);

} // namespace streamld::schemas
