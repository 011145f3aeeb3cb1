#include "base/covered_names.hpp"

#include <algorithm>
#include <cstddef>
#include <utility>

namespace streamld {

namespace {

bool holds(const name_range& range, std::string_view name) noexcept {
    return range.is_prefix ? name.starts_with(range.text) : name == range.text;
}

name_range range_of(std::string_view pattern) {
    const std::size_t star = pattern.find('*');
    return {std::string{pattern.substr(0, star)}, star != std::string_view::npos};
}

} // namespace

std::vector<name_range> covered_names(
    const std::vector<std::string>& patterns, std::string_view prefix, std::string_view after
) {
    std::vector<name_range> ranges;
    for (const std::string& pattern : patterns) {
        name_range range = range_of(pattern);
        if (range.is_prefix && prefix.starts_with(range.text)) range.text = prefix;
        const bool is_behind = range.text > after || (range.is_prefix && holds(range, after));
        if (range.text.starts_with(prefix) && is_behind) ranges.push_back(std::move(range));
    }
    // The wider one first, so that what it holds follows it.
    std::sort(ranges.begin(), ranges.end(), [](const name_range& one, const name_range& other) {
        return one.text != other.text ? one.text < other.text : one.is_prefix > other.is_prefix;
    });
    std::vector<name_range> apart;
    for (name_range& range : ranges)
        if (apart.empty() || !holds(apart.back(), range.text)) apart.push_back(std::move(range));
    return apart;
}

} // namespace streamld
