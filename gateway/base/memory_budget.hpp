#pragma once
// Counts the bytes that requests and readers hold, and pauses those that would hold too many. See
// docs/operations/scaling.md. Any thread can use a budget, but a charge belongs to one thread.
// base/memory_rules.hpp decides which demands are granted.

#include "base/memory_rules.hpp"

#include <boost/asio/awaitable.hpp>

#include <algorithm>
#include <array>
#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <limits>
#include <list>
#include <memory>
#include <mutex>
#include <utility>

namespace streamld {

class memory_budget {
public:
    using clock = std::chrono::steady_clock;

    /// An HTTP request may pause for `longest_pause`. A buffer of up to `exempt` bytes does not
    /// count. `report` is called when a pause has lasted a second.
    memory_budget(
        std::size_t bytes,
        clock::duration longest_pause,
        std::size_t exempt = uncounted_bytes_max,
        std::function<void()> report = {}
    )
        : capacity(bytes), patience(longest_pause), exempt_bytes(exempt),
          large_holder_bytes(std::max(4 * small_bytes_max, bytes / 128)),
          report_long_wait_(std::move(report)) {}

    [[nodiscard]] std::size_t used(memory_use use) const;

    /// The part of the responses that belongs to charges of less than large_holder_bytes.
    [[nodiscard]] std::size_t used_by_small_holders() const;

    /// What a response may take only to be faster. It leaves most of the budget to the others.
    [[nodiscard]] std::size_t spare_bytes() const;

    /// True if a charge has been waiting for over a second.
    [[nodiscard]] bool has_long_wait() const;

    /// Sets how much the process can still grow, by measurement. It also limits the overdrafts.
    void set_free_bytes(std::int64_t bytes);

    std::atomic<std::size_t> capacity; // It follows the memory limit.
    const clock::duration patience;
    const std::size_t exempt_bytes;
    const std::size_t large_holder_bytes; // Disconnecting a reader that holds less frees little.

    // The memory watch sets these for the connections, which set the last one.
    std::atomic<bool> paces_sends{false}; // Sockets must keep little unsent data.
    std::atomic<clock::time_point> evicts_stalled_since{clock::time_point::min()};
    std::atomic<bool> evicts_small_holders{false};
    std::atomic<clock::time_point> evicted_at{clock::time_point::min()};

private:
    friend class memory_charge;
    struct waiter;

    struct account {
        std::size_t used = 0;
        std::list<std::shared_ptr<waiter>> waiters;
        std::uint64_t overdraft = 0; // The number of the current one, or 0.
        clock::time_point overdraft_since;
        std::size_t overdraft_bytes = 0; // All that its holder has.
    };

    [[nodiscard]] std::size_t total() const noexcept;
    void wake_waiters() noexcept;

    const std::function<void()> report_long_wait_;
    mutable std::mutex mutex_;
    std::array<account, 7> accounts_;
    std::size_t small_holder_bytes_ = 0;
    std::size_t expected_bytes_ = 0; // Granted, but not yet allocated.
    std::uint64_t overdrafts_ = 0;
    std::int64_t total_max_ = std::numeric_limits<std::int64_t>::max();
};

/// The bytes of one request, message or batch. Without a budget, it counts nothing and never waits.
class memory_charge {
public:
    /// Receives the time that has passed, at least ten times per second.
    using wait_limit = std::function<bool(memory_budget::clock::duration waited)>;

    explicit memory_charge(memory_budget* budget = nullptr) noexcept : budget_(budget) {}

    /// `other` becomes empty, and keeps its budget.
    memory_charge(memory_charge&& other) noexcept
        : budget_(other.budget_), bytes_(std::exchange(other.bytes_, 0)),
          expected_bytes_(std::exchange(other.expected_bytes_, 0)),
          overdraft_(std::exchange(other.overdraft_, 0)), use_(other.use_) {}

    memory_charge& operator=(memory_charge&&) = delete;

    ~memory_charge() { release(); }

    [[nodiscard]] memory_budget* budget() const noexcept { return budget_; }

    [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

    [[nodiscard]] memory_use use() const noexcept { return use_; }

    /// True if a buffer of this size must be counted.
    [[nodiscard]] bool counts(std::size_t bytes) const noexcept {
        return budget_ != nullptr && bytes > budget_->exempt_bytes;
    }

    /// Counts the demand in place of what it has counted so far, if there is room.
    [[nodiscard]] bool try_hold(memory_demand demand) noexcept {
        return budget_ == nullptr || try_take(demand, nullptr);
    }

    /// The same, but waits for room. Returns false if `gives_up` first, or if it cannot_pause().
    boost::asio::awaitable<bool> hold(memory_demand demand, wait_limit gives_up);

    /// True if the last hold() failed because there was no memory for what the request keeps
    /// during a pause. The request must then end.
    [[nodiscard]] bool cannot_pause() const noexcept { return cannot_pause_; }

    /// Declares that `bytes` of the charge do not exist yet, until it next changes. A measurement
    /// cannot see them, so it would otherwise offer the same room again.
    void expect(std::size_t bytes) noexcept;

    /// These count bytes that already exist, even if there is no room.
    void set(memory_use use, std::size_t bytes) noexcept;

    void add(std::size_t bytes) noexcept { set(use_, bytes_ + bytes); }

    void release() noexcept {
        if (bytes_ > 0) set(use_, 0);
    }

private:
    [[nodiscard]] bool try_take(memory_demand demand, const memory_budget::waiter* own) noexcept;
    [[nodiscard]] overdraft_state overdraft_in(
        const memory_budget::account& account, memory_budget::clock::time_point now
    ) const noexcept;
    void set_locked(memory_use use, std::size_t bytes) noexcept;

    memory_budget* budget_;
    std::size_t bytes_ = 0;
    std::size_t expected_bytes_ = 0;
    std::uint64_t overdraft_ = 0;
    memory_use use_ = memory_use::small_request;
    bool cannot_pause_ = false;
};

} // namespace streamld
