#include "base/name_pattern.hpp"

#include <algorithm>
#include <set>

namespace streamld {

namespace {

/// Both patterns have a star, and they overlap.
void add_overlap(std::set<std::string>& to, const std::string& one, const std::string& other) {
    const auto longer = [](const std::string& a, const std::string& b) {
        return a.size() > b.size() ? a : b;
    };
    const auto start = longer(one.substr(0, one.find('*')), other.substr(0, other.find('*')));
    const auto end = longer(one.substr(one.rfind('*') + 1), other.substr(other.rfind('*') + 1));
    to.insert(start + '*' + end);
    // The start and the end can share characters: `orders.*` and `*.eu` both cover `orders.eu`.
    for (std::size_t shared = 1; shared <= end.size(); ++shared) {
        if (!start.ends_with(std::string_view(end).substr(0, shared))) continue;
        const std::string name = start + end.substr(shared);
        if (covers(one, name) && covers(other, name)) to.insert(name);
    }
}

} // namespace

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

std::vector<std::string>
intersect_patterns(std::span<const std::string> first, std::span<const std::string> second) {
    std::set<std::string> common;
    for (const std::string& one : first) {
        for (const std::string& other : second) {
            if (covers(other, one))
                common.insert(one);
            else if (covers(one, other))
                common.insert(other);
            else if (any_overlaps({&one, 1}, other))
                add_overlap(common, one, other);
        }
    }
    return {common.begin(), common.end()};
}

} // namespace streamld
