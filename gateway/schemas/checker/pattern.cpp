#include "schemas/checker/pattern.hpp"

#include "schemas/checker/pattern_syntax.hpp"

#include <algorithm>
#include <re2/re2.h>
#include <stdexcept>

namespace streamld::schemas {

namespace {

constexpr std::size_t pattern_bytes_max = 4096;
constexpr std::size_t leading_lookaheads_max = 8;
constexpr std::size_t pcre2_bytes_max = std::size_t{8} << 20;
/// Once a schema has this many RE2 instructions, RE2 gets only its small patterns.
constexpr std::size_t re2_instructions_max = 250'000;
/// RE2 is charged for its worst case. For a wider program, such as that of .{1,1000}, the charge is
/// so far above the usual cost that backtracking is tried first.
constexpr std::size_t cheap_width_max = 256;

/// The size of the program if each character were one byte. A class such as \p{L} has a thousand
/// instructions for the forms of UTF-8, but one character reaches only a few of them.
std::size_t width_of(const RE2& expression) {
    static const RE2 wide(R"(\\[pP]\{\w+\}|\\x\{0*[1-9a-fA-F]\w{2,}\})");
    std::string source = expression.pattern();
    RE2::GlobalReplace(&source, wide, R"(\\xff)");
    RE2::Options options = expression.options();
    options.set_encoding(RE2::Options::EncodingLatin1);
    const RE2 narrow(source, options);
    return static_cast<std::size_t>((narrow.ok() ? narrow : expression).ProgramSize());
}

} // namespace

struct pattern::condition {
    condition(const std::string& source, const RE2::Options& options, bool is_positive)
        : expression(source, options), must_match(is_positive) {}

    RE2 expression;
    bool must_match;
};

pattern::pattern(std::string_view source, pattern_memory& used) {
    if (source.size() > pattern_bytes_max)
        throw std::runtime_error("the pattern exceeds the limit of 4096 bytes");
    const auto translated = translate_pattern(source);
    if (!compile_linear(translated.parts, used)) conditions_.clear();
    const bool is_linear = !conditions_.empty();
    if (is_linear && (width_ <= cheap_width_max || translated.has_inline_flags)) return;
    try {
        if (!translated.unsupported.empty())
            throw std::runtime_error(
                "is not a supported regular expression: it contains " + translated.unsupported
            );
        std::string whole;
        for (const std::string& part : translated.parts)
            whole += part;
        backtracking_.emplace(whole, pcre2_bytes_max - std::min(used.pcre2_bytes, pcre2_bytes_max));
        used.pcre2_bytes += backtracking_->bytes();
    } catch (const std::runtime_error&) {
        if (!is_linear) throw;
    }
}

// RE2 has no lookaheads. Zod and Pydantic mostly put them directly after the ^, where each one is
// equivalent to a separate match.
bool pattern::compile_linear(const std::vector<std::string>& parts, pattern_memory& used) {
    const bool has_alternatives = std::ranges::count(parts, "|") > 0;
    std::string rest;
    for (const std::string& part : parts) {
        const bool is_lookahead =
            (part.starts_with("(?=") || part.starts_with("(?!")) && part.ends_with(')');
        if (!is_lookahead || rest != "^" || has_alternatives ||
            conditions_.size() == leading_lookaheads_max)
            rest += part;
        else if (!add_condition("^(?:" + part.substr(3), part[2] == '=', used))
            return false;
    }
    // A quantifier after the ^ would belong to the lookahead that was removed.
    if (!conditions_.empty() && rest.find_first_of("?*{", 1) == 1) return false;
    return add_condition(rest, true, used);
}

bool pattern::add_condition(const std::string& source, bool must_match, pattern_memory& used) {
    RE2::Options options(RE2::Quiet);
    options.set_max_mem(used.re2_instructions <= re2_instructions_max ? 1 << 20 : 1 << 15);
    options.set_never_capture(true);
    const RE2& expression =
        conditions_.emplace_back(std::make_shared<condition>(source, options, must_match))
            ->expression;
    // A program that was too large has cost the time to compile it, at 12 bytes an instruction.
    if (expression.error_code() == RE2::ErrorPatternTooLarge)
        used.re2_instructions += static_cast<std::size_t>(options.max_mem()) / 12;
    if (!expression.ok()) return false;
    used.re2_instructions += static_cast<std::size_t>(expression.ProgramSize());
    width_ += width_of(expression);
    return true;
}

bool pattern::search(std::string_view text, work_budget& budget) const {
    const std::size_t linear_steps = 1 + text.size() * (8 + width_) / 128;
    if (backtracking_) {
        const bool is_required = conditions_.empty();
        const auto [is_found, steps] = backtracking_->search(
            text, is_required ? budget.left() : std::min(budget.left(), linear_steps / 2)
        );
        // An attempt that gives up is covered by the charge for RE2.
        if (is_found || is_required) budget.spend(steps);
        if (is_found) return *is_found;
        if (is_required) throw limit_exceeded();
    }
    budget.spend(linear_steps);
    return std::ranges::all_of(conditions_, [text](const auto& each) {
        return RE2::PartialMatch({text.data(), text.size()}, each->expression) == each->must_match;
    });
}

} // namespace streamld::schemas
