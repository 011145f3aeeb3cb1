#include "hub/pattern/payload_demand.hpp"

#include "base/name_set.hpp"

namespace streamld {

void payload_demand::add(const std::vector<std::string>& patterns) {
    const std::lock_guard lock(mutex_);
    ++subscribers_;
    for (const std::string& pattern : patterns)
        if (++counts_[pattern] == 1 && name_set::has_wildcard(pattern))
            wildcards_.add(name_pattern::of(pattern), true);
}

void payload_demand::remove(const std::vector<std::string>& patterns) {
    const std::lock_guard lock(mutex_);
    --subscribers_;
    for (const std::string& pattern : patterns) {
        if (--counts_[pattern] > 0) continue;
        counts_.erase(pattern);
        if (name_set::has_wildcard(pattern)) wildcards_.remove(name_pattern::of(pattern), true);
    }
}

// Giving up can cost one read per subscriber, so both limits grow with their number. A burst of one
// small event for each subscriber therefore stays shared. Skipping entries has the higher limit,
// because it sends all subscribers to the store.
bool payload_demand::begin_round(
    const journal_place& from, const journal_slice& slice, const hub_limits& limits
) {
    constexpr std::size_t subscribers_per_event_page = 64;
    constexpr std::size_t subscribers_per_entry_page = 8;
    const std::lock_guard lock(mutex_);
    if (from >= journal_place{backlog_end_} || slice.head < backlog_end_) {
        backlog_end_ = slice.head;
        backlog_rounds_ = 0;
    }
    const std::size_t pages_max = limits.backlog_pages_max;
    is_far_behind_ = ++backlog_rounds_ > pages_max + subscribers_ / subscribers_per_event_page;
    const auto entries = static_cast<std::size_t>(slice.head - slice.scanned.entry);
    return entries / limits.page_events_max < pages_max + subscribers_ / subscribers_per_entry_page;
}

bool payload_demand::should_read(const store::journal_entry& entry) {
    if (entry.kind != store::journal_kind::events) return true;
    const std::lock_guard lock(mutex_);
    if (is_far_behind_ && entry.position <= backlog_end_) return false;
    bool is_needed = counts_.contains(entry.stream);
    wildcards_.visit(entry.stream, [&is_needed](bool) { is_needed = true; });
    return is_needed;
}

} // namespace streamld
