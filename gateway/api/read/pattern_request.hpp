#pragma once
// What a reader of several streams by pattern asks for, through whichever door. Pure; throws
// problem.

#include "api/http/parameters.hpp"
#include "base/name_pattern.hpp"
#include "hub/pattern/journal_position.hpp"

#include <optional>
#include <string_view>

namespace streamld::api {

struct pattern_request {
    name_pattern names;
    std::optional<journal_position> after;
};

[[nodiscard]] bool names_pattern(const parameters& query) noexcept;

/// Reads `match` or `prefix`, and `after`. What only a single stream has is refused.
[[nodiscard]] pattern_request read_pattern_request(const parameters& query);

/// `name`: of the parameter or header, for the problem.
[[nodiscard]] journal_position read_position(std::string_view name, std::string_view text);

} // namespace streamld::api
