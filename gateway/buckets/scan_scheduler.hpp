#pragma once
// Lets only a few long reads work at the same time, so that each of them finishes soon, and
// the shard stays responsive. The read with the least remaining work comes next. Single thread.

#include "base/wakeup.hpp"

#include <cstddef>
#include <map>
#include <optional>

namespace streamld {

class scan_scheduler {
public:
    /// A read also keeps its turn while it waits for the store.
    explicit scan_scheduler(std::size_t turns_max = 8) noexcept : turns_max_(turns_max) {}

    /// One read's right to work, or its place in the queue. The destructor releases it.
    class ticket {
    public:
        explicit ticket(scan_scheduler& owner) noexcept : owner_(owner) {}

        ticket(const ticket&) = delete;
        ticket& operator=(const ticket&) = delete;

        ~ticket() { release(); }

        /// Keeps or takes a turn, unless a read with less work needs it. Otherwise, the ticket
        /// waits, and notifies `waiting` when it has a turn. Release it before `waiting` is gone.
        void request(double remaining_work, wakeup& waiting);

        [[nodiscard]] bool has_turn() const noexcept { return has_turn_; }

        void release() noexcept;

        /// Leaves the queue, but keeps a turn.
        void stop_waiting() noexcept;

    private:
        friend class scan_scheduler;

        scan_scheduler& owner_;
        wakeup* waiting_ = nullptr;
        std::optional<std::multimap<double, ticket*>::iterator> place_;
        bool has_turn_ = false;
    };

private:
    void grant_turns() noexcept;

    std::multimap<double, ticket*> queue_; // By remaining work, and then by arrival.
    std::size_t turns_max_;
    std::size_t turns_ = 0;
};

} // namespace streamld
