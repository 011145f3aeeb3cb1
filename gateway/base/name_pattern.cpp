#include "base/name_pattern.hpp"

#include <algorithm>

namespace streamld {

bool covers(std::string_view pattern, std::string_view name) noexcept {
    constexpr auto none = std::string_view::npos;
    std::size_t at = 0;    // In the pattern.
    std::size_t taken = 0; // Of the name.
    // Only the last star met has to be tried again, so no pattern is slow.
    std::size_t star = none;
    std::size_t star_end = 0; // Up to where of the name that star reaches.
    while (taken < name.size()) {
        if (at < pattern.size() && pattern[at] == '*') {
            star = at++;
            star_end = taken;
        } else if (at < pattern.size() && pattern[at] == name[taken]) {
            ++at;
            ++taken;
        } else if (star != none) {
            at = star + 1;
            taken = ++star_end;
        } else {
            return false;
        }
    }
    return pattern.find_first_not_of('*', at) == none;
}

bool any_covers(std::span<const std::string> patterns, std::string_view name) noexcept {
    return std::ranges::any_of(patterns, [name](const auto& one) { return covers(one, name); });
}

// If both have a star, a name can contain all their inner parts, so only the ends must agree.
bool any_overlaps(std::span<const std::string> patterns, std::string_view other) noexcept {
    const auto start = [](std::string_view text) { return text.substr(0, text.find('*')); };
    const auto end = [](std::string_view text) { return text.substr(text.rfind('*') + 1); };
    return std::ranges::any_of(patterns, [&](std::string_view one) {
        if (start(one) == one) return covers(other, one);
        if (start(other) == other) return covers(one, other);
        return (one.starts_with(start(other)) || other.starts_with(start(one))) &&
               (one.ends_with(end(other)) || other.ends_with(end(one)));
    });
}

} // namespace streamld
