#pragma once
// Limits the memory of request bodies, queued publishes and buffered responses. A request reserves
// its bytes in a pool before it reads or builds them. See docs/operations/scaling.md. Any thread
// can use a pool, but a reservation belongs to one thread.

#include "net/piece.hpp"

#include <boost/asio/awaitable.hpp>

#include <atomic>
#include <chrono>
#include <cstddef>
#include <functional>
#include <list>
#include <memory>
#include <mutex>
#include <optional>
#include <utility>

namespace streamld::net {

struct connection_context;

/// A connection can buffer this much without a reservation.
inline constexpr std::size_t small_bytes_max = std::size_t{64} * 1024;

/// A counting semaphore of bytes that serves its waiters in order. A reservation that exceeds the
/// capacity takes all of it, so every request can finish.
class memory_pool {
public:
    /// Each byte of a body needs `copies` bytes while the gateway processes it.
    memory_pool(std::size_t capacity, std::size_t copies) noexcept
        : capacity_(capacity), copies_(copies) {}

    /// Bodies of unknown length grow in steps only while a body of this size still fits. They
    /// therefore cannot block each other.
    void set_largest_body(std::size_t bytes) noexcept { largest_ = cost_of(bytes); }

    [[nodiscard]] std::size_t capacity() const noexcept { return capacity_; }

    [[nodiscard]] std::size_t used() const noexcept { return used_; }

private:
    friend class memory_reservation;
    struct waiter;

    [[nodiscard]] std::size_t cost_of(std::size_t bytes) const noexcept;
    [[nodiscard]] bool try_take(std::size_t bytes, std::size_t ceiling, bool skips_queue) noexcept;
    void give_back(std::size_t bytes) noexcept;
    void serve_waiters() noexcept;

    const std::size_t capacity_;
    const std::size_t copies_;
    std::atomic<std::size_t> largest_{0};
    std::mutex mutex_; // Guards the waiters, and changes of used_.
    std::atomic<std::size_t> used_{0};
    std::list<std::shared_ptr<waiter>> waiters_;
};

/// Separate pools keep stalled uploads and stalled readers from blocking each other, or a small
/// publish. A null pool has no limit.
struct memory_budget {
    memory_pool* small_requests = nullptr; // Only those that have arrived completely.
    memory_pool* large_requests = nullptr;
    memory_pool* responses = nullptr;
    std::optional<std::chrono::seconds> patience; // How long an HTTP request may wait.
};

enum class memory_use { request, response };

/// The memory of one request or message. The destructor releases it.
class memory_reservation {
public:
    using clock = std::chrono::steady_clock;

    /// Without a budget, every reservation succeeds at once.
    explicit memory_reservation(const memory_budget* budget = nullptr) noexcept : budget_(budget) {}

    /// `other` becomes empty, and keeps its budget.
    memory_reservation(memory_reservation&& other) noexcept
        : budget_(other.budget_), pool_(other.pool_), bytes_(std::exchange(other.bytes_, 0)) {}

    memory_reservation& operator=(memory_reservation&&) = delete;

    ~memory_reservation() { release(); }

    [[nodiscard]] const memory_budget* budget() const noexcept { return budget_; }

    [[nodiscard]] bool is_empty() const noexcept { return bytes_ == 0; }

    /// Makes the reservation cover a body of `bytes`. If the body's length is unknown, `bytes_max`
    /// is its limit.
    [[nodiscard]] bool
    try_reserve(memory_use use, std::size_t bytes, std::size_t bytes_max = 0) noexcept {
        return budget_ == nullptr || try_grow(use, bytes, bytes_max);
    }

    /// The same, but waits until it succeeds or `gives_up`, which is called four times per second.
    boost::asio::awaitable<bool> reserve(
        memory_use use,
        std::size_t bytes,
        std::size_t bytes_max,
        const connection_context& context,
        std::function<bool(clock::time_point now)> gives_up
    );

    /// For a request buffer that is optional and can last for hours. The largest body must still
    /// fit.
    [[nodiscard]] bool try_reserve_spare(std::size_t bytes) noexcept;

    /// Adds memory that is no copy of the body.
    [[nodiscard]] bool try_add(std::size_t bytes) noexcept;

    /// Call this when a body of unknown length is complete.
    void fit_body(std::size_t bytes) noexcept {
        if (bytes_ > 0) shrink_to(pool_->cost_of(bytes));
    }

    /// Call this when only `bytes` are left in memory.
    void shrink_to(std::size_t bytes) noexcept {
        if (bytes_ > bytes) pool_->give_back(std::exchange(bytes_, bytes) - bytes);
    }

    void release() noexcept { shrink_to(0); }

    /// Passes the reservation to a finished response, which releases it when it has been sent.
    [[nodiscard]] piece attach_to(std::string response);

private:
    [[nodiscard]] bool try_grow(memory_use use, std::size_t bytes, std::size_t bytes_max) noexcept;
    [[nodiscard]] bool
    try_resize(std::size_t bytes, std::size_t ceiling, bool skips_queue) noexcept;

    const memory_budget* budget_;
    memory_pool* pool_ = nullptr;
    std::size_t bytes_ = 0;
};

} // namespace streamld::net
