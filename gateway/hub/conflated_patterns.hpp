#pragma once
// The patterns that this gateway's subscribers read with `conflate`. Such a subscriber is behind by
// up to its interval, and gets a gap if a compaction passes it. The fanout owns this. Any thread.

#include "base/name_pattern.hpp"

#include <chrono>
#include <mutex>
#include <set>
#include <string>
#include <utility>

namespace streamld {

class conflated_patterns {
public:
    void add(const std::string& pattern, std::chrono::milliseconds interval) {
        const std::lock_guard lock(mutex_);
        entries_.emplace(pattern, interval);
    }

    void remove(const std::string& pattern, std::chrono::milliseconds interval) {
        const std::lock_guard lock(mutex_);
        entries_.extract({pattern, interval});
    }

    /// The longest interval of the patterns that match the stream, or zero.
    [[nodiscard]] std::chrono::milliseconds longest_interval(std::string_view stream) const {
        std::chrono::milliseconds longest{0};
        const std::lock_guard lock(mutex_);
        for (const auto& [pattern, interval] : entries_)
            if (interval > longest && covers(pattern, stream)) longest = interval;
        return longest;
    }

private:
    mutable std::mutex mutex_;
    std::multiset<std::pair<std::string, std::chrono::milliseconds>> entries_;
};

} // namespace streamld
