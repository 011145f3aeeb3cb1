#pragma once
// The subscribers of one tail or feed. A short list wakes them in the current turn. A long one
// visits them in slices (turn::in_slice), and loads their memory ahead, because the kernel's sends
// evict it from the CPU caches between two events. Single thread.

#include "base/wakeup.hpp"
#include "hub/common/sink.hpp"

#include <cstddef>
#include <vector>

namespace streamld {

class subscriber_list {
public:
    /// A subscriber's wakeup, which remembers its index so that removal takes constant time.
    class member : public wakeup {
    public:
        using wakeup::wakeup;

    private:
        friend class subscriber_list;
        std::size_t index_ = 0;
    };

    subscriber_list() noexcept;

    /// The stand-in of `subscriber` (wakeup::handle_first) must not change or destroy the list.
    void add(member& subscriber, const sink& output);
    void remove(member& subscriber) noexcept;

    /// Wakes every subscriber at least once, but never within this call.
    void notify_all() noexcept;

    /// Visits, within this call, the subscribers that are still waiting for their slice.
    void flush() noexcept;

    /// Visits every subscriber within this call.
    void visit_all() noexcept {
        needs_pass_ = true;
        flush();
    }

    [[nodiscard]] std::size_t size() const noexcept { return entries_.size(); }

private:
    struct entry {
        member* subscriber;
        const sink* output;
    };

    void visit_some() noexcept;
    void start_pass() noexcept;

    /// The entry that the current pass visits after `skipped` others.
    [[nodiscard]] const entry& upcoming(std::size_t skipped) const noexcept {
        return entries_[is_backward_ ? end_ - 1 - skipped : begin_ + skipped];
    }

    std::vector<entry> entries_;
    turn::task task_;
    // The entries that the current pass has yet to visit.
    std::size_t begin_ = 0;
    std::size_t end_ = 0;
    bool is_backward_ = true;
    bool needs_pass_ = false;
};

} // namespace streamld
