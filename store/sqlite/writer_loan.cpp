#include "store/sqlite/writer_loan.hpp"

#include <utility>

namespace streamld::store::sqlite {

void writer_loan::offer(
    std::chrono::milliseconds idle_time, const std::function<bool()>& has_work
) {
    std::unique_lock lock(mutex_);
    // In this order, work that has_work() misses is followed by a recall that sees the offer.
    is_offered_ = true;
    bool is_wanted = !has_work();
    while (is_wanted && !changed_.wait_for(lock, idle_time, [this] { return !is_offered_; }))
        is_wanted = std::exchange(was_used_, false);
    is_offered_ = false;
    changed_.wait(lock, [this] { return !is_borrowed_; });
}

void writer_loan::recall() {
    if (!is_offered_) return;
    const std::lock_guard lock(mutex_);
    is_offered_ = false;
    changed_.notify_one();
}

void writer_loan::borrow(const std::function<bool()>& commit) {
    std::unique_lock lock(mutex_);
    bool may_continue = is_offered_ && !is_borrowed_;
    if (may_continue) {
        is_borrowed_ = was_used_ = true;
        lock.unlock();
        may_continue = commit();
        lock.lock();
        is_borrowed_ = false;
    }
    if (!may_continue) is_offered_ = false;
    if (!is_offered_) changed_.notify_one();
}

} // namespace streamld::store::sqlite
