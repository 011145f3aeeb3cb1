#pragma once
// Sets of names, written with `*` for any run of characters, also an empty one. Values; any thread.

#include <compare>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace streamld {

/// Does `pattern` cover the whole of `name`?
[[nodiscard]] bool covers(std::string_view pattern, std::string_view name) noexcept;
[[nodiscard]] bool
any_covers(std::span<const std::string> patterns, std::string_view name) noexcept;

/// Is there a name that both `other` and one of the patterns cover?
[[nodiscard]] bool
any_overlaps(std::span<const std::string> patterns, std::string_view other) noexcept;

/// Sorted patterns for the names that both lists cover. The result can cover further names only if
/// a pattern has several stars.
[[nodiscard]] std::vector<std::string>
intersect_patterns(std::span<const std::string> first, std::span<const std::string> second);

struct name_pattern {
    std::string text;
    std::string prefix; // All names of the set begin so.

    [[nodiscard]] static name_pattern of(const std::string& text) {
        return {text, text.substr(0, text.find('*'))};
    }

    /// A `*` in the prefix is that character.
    [[nodiscard]] static name_pattern under(const std::string& prefix) {
        return {prefix + '*', prefix};
    }

    [[nodiscard]] bool has(std::string_view name) const noexcept {
        return name.starts_with(prefix) && covers(text, name);
    }

    friend auto operator<=>(const name_pattern&, const name_pattern&) = default;
};

} // namespace streamld
