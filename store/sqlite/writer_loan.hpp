#pragma once
// Lets a publisher's thread act as the writer's thread, which sleeps meanwhile. A lone publisher
// then needs no thread switches. The mutex orders all accesses to the writer's state. Any thread.

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <functional>
#include <mutex>

namespace streamld::store::sqlite {

class writer_loan {
public:
    /// For the writer's thread. Blocks until recall(), or until nobody has borrowed for
    /// `idle_time`, and in any case until the borrower is done. Returns at once if `has_work` is
    /// true.
    void offer(std::chrono::milliseconds idle_time, const std::function<bool()>& has_work);

    /// Call this after queuing work for the writer's thread.
    void recall();

    [[nodiscard]] bool is_offered() const noexcept { return is_offered_.load(); }

    /// Calls `commit` if the loan is available. Recalls it otherwise, or if `commit` returns false.
    /// `commit` must not throw.
    void borrow(const std::function<bool()>& commit);

private:
    std::mutex mutex_;
    std::condition_variable changed_;
    std::atomic<bool> is_offered_{false}; // Changes only while the mutex is locked.
    bool is_borrowed_ = false;
    bool was_used_ = false;
};

} // namespace streamld::store::sqlite
