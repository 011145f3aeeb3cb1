#pragma once
// The names that any of several patterns covers. A grant can list a thousand plain names, so those
// are found by binary search. A value.

#include "base/name_pattern.hpp"

#include <algorithm>
#include <memory>
#include <vector>

namespace streamld {

class name_set {
public:
    explicit name_set(std::vector<std::string> patterns) : patterns_(std::move(patterns)) {
        std::ranges::sort(patterns_);
        patterns_.erase(std::unique(patterns_.begin(), patterns_.end()), patterns_.end());
        std::ranges::copy_if(patterns_, std::back_inserter(wildcards_), has_wildcard);
    }

    [[nodiscard]] static bool has_wildcard(std::string_view pattern) noexcept {
        return pattern.find('*') != std::string_view::npos;
    }

    [[nodiscard]] bool has(std::string_view name) const noexcept {
        return std::binary_search(patterns_.begin(), patterns_.end(), name) ||
               any_covers(wildcards_, name);
    }

    /// Sorted, and without duplicates.
    [[nodiscard]] const std::vector<std::string>& patterns() const noexcept { return patterns_; }

private:
    std::vector<std::string> patterns_;
    std::vector<std::string> wildcards_;
};

/// Null stands for all names.
using name_set_ptr = std::shared_ptr<const name_set>;

[[nodiscard]] inline std::vector<std::string> patterns_of(const name_set_ptr& names) {
    return names ? names->patterns() : std::vector<std::string>{"*"};
}

/// Keeps those of `granted` that overlap `pattern`. Returns null if one of them covers it.
[[nodiscard]] inline name_set_ptr
narrow_grant(std::vector<std::string> granted, std::string_view pattern) {
    if (any_covers(granted, pattern)) return nullptr;
    std::erase_if(granted, [pattern](const std::string& one) {
        return !any_overlaps({&one, 1}, pattern);
    });
    granted.shrink_to_fit();
    return std::make_shared<const name_set>(std::move(granted));
}

} // namespace streamld
