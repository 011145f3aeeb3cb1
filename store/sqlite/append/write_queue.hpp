#pragma once
// What waits for the writer's thread: writes, which it takes in groups, and callers' transactions,
// one at a time. Any thread hands in, within the limits; one thread takes.

#include "store/common/publishing.hpp"
#include "store/common/refusals.hpp"
#include "store/common/worker.hpp"
#include "store/options.hpp"
#include "store/sqlite/append/session.hpp"
#include "store/sqlite/append/write_transaction.hpp"

#include <atomic>
#include <condition_variable>
#include <deque>
#include <memory>
#include <mutex>
#include <vector>

namespace streamld::store::sqlite {

/// A write somebody waits for, without its types. Applied and settled on the writer's thread.
/// The waiting coroutine owns it, so the thread that allocates its memory also frees it.
class pending_write {
public:
    pending_write(deadline_t deadline, std::size_t events, std::size_t bytes) noexcept
        : deadline_(deadline), events_(events), bytes_(bytes) {}

    virtual ~pending_write() = default;

    /// Throws storage_fault only; any other fault is this write's own, kept for settle().
    virtual void apply(write_transaction& transaction) = 0;

    /// Its turn came too late: settle() will say so.
    virtual void expire() noexcept = 0;

    /// Answers the waiter. `fault`: the whole group failed with it. The waiter can then destroy
    /// this object at any time.
    virtual void settle(const std::exception_ptr& fault) noexcept = 0;

    [[nodiscard]] deadline_t deadline() const noexcept { return deadline_; }

    [[nodiscard]] std::size_t events() const noexcept { return events_; }

    [[nodiscard]] std::size_t bytes() const noexcept { return bytes_; }

private:
    deadline_t deadline_;
    std::size_t events_;
    std::size_t bytes_;
};

template <class Work>
class pending_write_of final : public pending_write {
public:
    using result = std::invoke_result_t<Work&, write_transaction&>;

    pending_write_of(Work work, deadline_t deadline, std::size_t events, std::size_t bytes)
        : pending_write(deadline, events, bytes), work_(std::move(work)) {}

    /// Call this before the write is queued.
    void set_waiter(completion<result> done) noexcept { done_ = std::move(done); }

    /// Call this before a publish is queued. `place` must outlive the write.
    void set_pipeline(const pipeline_place& place) noexcept { pipeline_ = &place; }

    void apply(write_transaction& transaction) override {
        try {
            if (pipeline_ != nullptr && pipeline_->follows_failure())
                throw earlier_publish_failed();
            value_ = work_(transaction);
        } catch (const storage_fault&) {
            throw;
        } catch (...) {
            fault_ = std::current_exception();
        }
    }

    void expire() noexcept override {
        if (pipeline_ != nullptr) pipeline_->mark_failed();
        fault_ = std::make_exception_ptr(too_late());
    }

    void settle(const std::exception_ptr& fault) noexcept override {
        if (fault && pipeline_ != nullptr) pipeline_->mark_failed();
        if (fault || fault_) {
            done_.fail(fault ? fault : fault_);
        } else {
            done_.succeed(std::move(value_));
        }
    }

private:
    Work work_;
    const pipeline_place* pipeline_ = nullptr;
    completion<result> done_;
    result value_{};
    std::exception_ptr fault_;
};

using write_group = std::vector<pending_write*>;

/// Applies the writes whose deadline has not passed. Returns the events and the bytes of all.
std::pair<std::size_t, std::size_t> apply_group(const write_group& members, write_transaction& tx);

/// Answers the waiters. `fault` is null if the group has committed.
void settle_group(const write_group& members, const std::exception_ptr& fault) noexcept;

class write_queue {
public:
    explicit write_queue(const open_options& limits) noexcept : limits_(limits) {}

    // ---- Any thread. What is not taken in is answered at once.

    void push(pending_write& next);
    void push(std::shared_ptr<session> own);

    /// Takes nothing new; what waits keeps its turn.
    void close();

    /// The writes that wait.
    [[nodiscard]] std::size_t size() const noexcept {
        return size_.load(std::memory_order_relaxed);
    }

    // ---- The writer's thread.

    /// True once there is something to do or the queue is closed, false after `at_most`.
    bool wait(std::chrono::milliseconds at_most);

    /// Waits for something to do, and then for the writes that belong to its group.
    void gather(const past_group& last);

    /// Lets a group that has begun grow for so long.
    void grow(deadline_t::duration time);

    /// Within the limits of a group; one write always fits.
    [[nodiscard]] write_group take_group();

    /// The next transaction, or null.
    [[nodiscard]] std::shared_ptr<session> take_session();

    /// Answers those whose deadline has passed. Cheap enough to be asked in every wait.
    void refuse_late();

    /// Closed, and nothing is left.
    [[nodiscard]] bool is_finished() const;

private:
    [[nodiscard]] bool has_work() const noexcept {
        return is_closed_ || !writes_.empty() || !sessions_.empty();
    }

    [[nodiscard]] bool is_full(std::size_t more_bytes) const noexcept;
    void note_size() noexcept;

    const open_options limits_;
    mutable std::mutex mutex_;
    std::condition_variable changed_;
    std::deque<pending_write*> writes_;
    std::deque<std::shared_ptr<session>> sessions_;
    std::size_t bytes_ = 0;
    std::size_t awaited_ = 1; // The writer is woken when so many writes are there.
    bool is_closed_ = false;
    std::atomic<std::size_t> size_{0};
    deadline_t looked_for_late_{}; // The writer's thread only.
};

} // namespace streamld::store::sqlite
