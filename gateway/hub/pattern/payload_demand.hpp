#pragma once
// Decides which events the journal_follower reads: only those that some subscriber may receive, and
// only the first part of a large backlog. Subscribers that need an unread event read the store, as
// slow ones do, so a wrong decision cannot make them miss it silently. Any thread.

#include "base/pattern_index.hpp"
#include "hub/common/name_map.hpp"
#include "hub/pattern/journal_slice.hpp"

#include <mutex>

namespace streamld {

class payload_demand {
public:
    /// Adds or removes one subscriber, who needs the payloads of these names and patterns.
    void add(const std::vector<std::string>& patterns);
    void remove(const std::vector<std::string>& patterns);

    /// Starts a round that has read the entries from `from` to `slice.scanned`. Returns false if so
    /// many entries remain that the follower should skip to the head.
    [[nodiscard]] bool
    begin_round(const journal_place& from, const journal_slice& slice, const hub_limits& limits);

    /// Whether the current round should read the entry's events. True if it has none.
    [[nodiscard]] bool should_read(const store::journal_entry& entry);

private:
    std::mutex mutex_;
    std::size_t subscribers_ = 0;
    name_map<std::size_t> counts_; // Of the subscribers, by name or pattern.
    pattern_index<bool> wildcards_;
    // A backlog ends at the head that its first round has found.
    std::int64_t backlog_end_ = 0;
    std::size_t backlog_rounds_ = 0;
    bool is_far_behind_ = false;
};

} // namespace streamld
