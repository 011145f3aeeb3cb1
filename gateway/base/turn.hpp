#pragma once
// Schedules the work that a shard does before it polls the kernel again. One posted handler resumes
// the woken coroutines in order, and then flushes each outbox once, so a burst needs one system
// call per connection. A slice of any large fan-out and background tasks follow. Single thread.

#include <boost/asio/io_context.hpp>
#include <boost/intrusive/list.hpp>

#include <chrono>
#include <optional>

namespace streamld {

class turn {
    using hook = boost::intrusive::list_base_hook<
        boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

public:
    /// Something that wants to run once in this turn (a waiting coroutine) or at its end (an
    /// outbox). Destroying a task takes it out of the queue.
    class task : public hook {
    public:
        using action = void (*)(void* self) noexcept;

        task(action act, void* self) noexcept : act_(act), self_(self) {}

        task(const task&) = delete;
        task& operator=(const task&) = delete;

        [[nodiscard]] bool is_queued() const noexcept { return is_linked(); }

    private:
        friend class turn;
        action act_;
        void* self_;
        bool is_sliced_ = false;
    };

    explicit turn(boost::asio::io_context& loop) noexcept : loop_(loop) {}

    turn(const turn&) = delete;
    turn& operator=(const turn&) = delete;

    /// Runs the task soon, never inside this call. Queued twice is queued once. Within a slice,
    /// this is the same as in_slice(), so that all work of a fan-out shares one budget.
    void soon(task& work);

    /// Runs the task after all that is queued by soon(). Queued twice is queued once.
    void at_end(task& work);

    /// For one short step of a large fan-out. Each turn runs such tasks for a limited time (a
    /// slice) after its sends, so requests and small streams are served in between.
    void in_slice(task& work);

    /// For the sends of a fan-out, which get at least half of each slice.
    void at_slice_end(task& work);

    [[nodiscard]] bool is_in_slice() const noexcept { return is_in_slice_; }

    [[nodiscard]] std::chrono::nanoseconds slice_time() const noexcept { return slice_time_; }

    [[nodiscard]] bool has_deferred_work() const noexcept {
        return has_sliced_work() || !background_.empty();
    }

    /// For one short step of a long computation. Such tasks run in order after the turn's sends,
    /// and share a time budget, so their number does not affect how long other work waits.
    void in_background(task& work);

    /// The time, cheap enough to ask for each of 10,000 readers: inside a turn the clock is read at
    /// every 16th question only.
    [[nodiscard]] std::chrono::steady_clock::time_point now() noexcept {
        if (!is_running_ || questions_++ % 16 == 0) now_ = std::chrono::steady_clock::now();
        return now_;
    }

    [[nodiscard]] boost::asio::io_context& loop() noexcept { return loop_; }

private:
    using queue = boost::intrusive::list<task, boost::intrusive::constant_time_size<false>>;

    [[nodiscard]] bool has_sliced_work() const noexcept {
        return !sliced_.empty() || !at_slice_end_.empty();
    }

    void arm();
    void run();
    void run_slice();
    static void run_until(queue& tasks, std::chrono::steady_clock::time_point deadline);
    static void drain(queue& tasks, queue& source);

    boost::asio::io_context& loop_;
    queue soon_;
    queue at_end_;
    queue sliced_;
    queue at_slice_end_;
    queue background_;
    std::optional<std::chrono::steady_clock::time_point> slice_paused_at_;
    std::chrono::nanoseconds slice_time_{};
    bool is_in_slice_ = false;
    bool is_armed_ = false;
    bool is_running_ = false;
    unsigned questions_ = 0;
    std::chrono::steady_clock::time_point now_;
};

} // namespace streamld
