#pragma once
// Where the names that a grant's patterns cover can be found in a sorted list, so that nobody reads
// through a million others. Pure; any thread.

#include <string>
#include <string_view>
#include <vector>

namespace streamld {

/// One name, or all that begin so.
struct name_range {
    std::string text;
    bool is_prefix = false;

    friend bool operator==(const name_range&, const name_range&) = default;
};

/// In byte order, none within another. Of the names that begin with `prefix` and come behind
/// `after`, they hold each that a pattern covers, and perhaps others: `a*z` says only how a name
/// begins.
[[nodiscard]] std::vector<name_range> covered_names(
    const std::vector<std::string>& patterns, std::string_view prefix, std::string_view after
);

} // namespace streamld
