#include "hub/stale_streams.hpp"

#include "base/covered_names.hpp"

#include <algorithm>

namespace streamld {

/// A template counts if the reader could read any of its streams, whether or not that one exists.
bool has_stale_stream(const hub& owner, const name_pattern& pattern, const name_set_ptr& granted) {
    const auto is_granted = [&granted](const std::string& names) {
        return !granted || any_overlaps(granted->patterns(), names);
    };
    if (std::ranges::any_of(owner.stale_copies({&pattern.text, 1}), is_granted)) return true;
    const auto is_read = [&](const name_range& names) {
        return names.is_prefix ||
               (pattern.has(names.text) && (!granted || granted->has(names.text)));
    };
    return std::ranges::any_of(owner.captures(), [&](const store::capture_status& capture) {
        if (!capture.is_stale()) return false;
        if (!capture.streams.is_prefix) return is_read({capture.stream});
        const auto [shorter, longer] = std::minmax(pattern.prefix, capture.streams.low);
        return longer.starts_with(shorter) &&
               std::ranges::any_of(covered_names(patterns_of(granted), longer, ""), is_read);
    });
}

} // namespace streamld
