#pragma once
// A regular expression of a schema, in ECMAScript syntax. RE2 matches it in linear time if it can;
// otherwise PCRE2 matches it within the work budget. Immutable; any thread.

#include "schemas/checker/backtracking_regex.hpp"
#include "schemas/checker/work_budget.hpp"

#include <string>
#include <vector>

namespace streamld::schemas {

/// What the patterns of one schema have used so far.
struct pattern_memory {
    std::size_t re2_instructions = 0;
    std::size_t pcre2_bytes = 0;
};

class pattern {
public:
    /// Throws std::runtime_error if the expression is invalid, unsupported or too large.
    pattern(std::string_view source, pattern_memory& used);

    /// True if it matches anywhere in the text. Throws limit_exceeded.
    [[nodiscard]] bool search(std::string_view text, work_budget& budget) const;

private:
    struct condition;

    bool compile_linear(const std::vector<std::string>& parts, pattern_memory& used);
    bool add_condition(const std::string& source, bool must_match, pattern_memory& used);

    std::vector<std::shared_ptr<const condition>> conditions_; // Empty if RE2 cannot be used.
    std::size_t width_ = 0; // About how many RE2 instructions one byte can reach.
    std::optional<backtracking_regex> backtracking_;
};

} // namespace streamld::schemas
