#include "base/turn.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <thread>
#include <utility>

namespace streamld {

namespace {

// So many rounds of woken coroutines waking others before the kernel is asked for news again.
constexpr int rounds_max = 8;

// A turn starts no further background task after this time.
constexpr std::chrono::microseconds background_budget{250};

constexpr std::chrono::nanoseconds interruption_min = std::chrono::microseconds(25);
constexpr std::chrono::nanoseconds slice_min = std::chrono::microseconds(100);
constexpr std::chrono::nanoseconds undisturbed_slice = std::chrono::microseconds(600);
constexpr std::chrono::nanoseconds slice_max = std::chrono::milliseconds(4);

// A publish needs the core several times, so slices are short after an interruption, and grow while
// nothing else happens. A long interruption earns a long slice, so that a flood of requests cannot
// starve the subscribers.
std::chrono::nanoseconds next_slice(std::chrono::nanoseconds last, std::chrono::nanoseconds pause) {
    if (pause < interruption_min) return std::min(last * 3 / 2, undisturbed_slice);
    return std::clamp(pause / 2, slice_min, slice_max);
}

} // namespace

void turn::soon(task& work) {
    if (is_in_slice_) return in_slice(work);
    if (std::exchange(work.is_sliced_, false)) work.unlink();
    if (!work.is_linked()) soon_.push_back(work);
    arm();
}

void turn::at_end(task& work) {
    if (!work.is_linked()) at_end_.push_back(work);
    arm();
}

void turn::in_slice(task& work) {
    if (work.is_linked()) return;
    work.is_sliced_ = true;
    sliced_.push_back(work);
    arm();
}

void turn::at_slice_end(task& work) {
    if (!work.is_linked()) at_slice_end_.push_back(work);
    arm();
}

void turn::in_background(task& work) {
    if (!work.is_linked()) background_.push_back(work);
    arm();
}

void turn::arm() {
    if (is_armed_) return;
    is_armed_ = true;
    boost::asio::post(loop_, [this] { run(); });
}

void turn::run() {
    is_running_ = true;
    questions_ = 0;
    queue tasks;
    for (int round = 0; round < rounds_max && !soon_.empty(); ++round) {
        drain(tasks, soon_);
    }
    drain(tasks, at_end_);
    run_slice();
    is_running_ = false;
    if (!background_.empty())
        run_until(background_, std::chrono::steady_clock::now() + background_budget);
    // Armed until here: what the tasks queued needed no post of its own.
    is_armed_ = false;
    if (!soon_.empty() || !at_end_.empty() || has_deferred_work()) arm();
}

void turn::run_slice() {
    using clock = std::chrono::steady_clock;
    const auto paused_at = std::exchange(slice_paused_at_, std::nullopt);
    if (!has_sliced_work()) return;
    const auto began = clock::now();
    slice_time_ = paused_at ? next_slice(slice_time_, began - *paused_at) : undisturbed_slice;
    is_in_slice_ = true;
    run_until(sliced_, began + slice_time_ / 2);
    run_until(at_slice_end_, began + slice_time_);
    is_in_slice_ = false;
    if (!has_sliced_work()) return;
    slice_paused_at_ = clock::now();
    // If the store's thread shares this core, each step of a commit would otherwise wait for the
    // end of this thread's time quantum.
    std::this_thread::yield();
}

/// Runs the first task even if the deadline has passed.
void turn::run_until(queue& tasks, std::chrono::steady_clock::time_point deadline) {
    while (!tasks.empty()) {
        task& next = tasks.front();
        tasks.pop_front();
        next.act_(next.self_);
        if (std::chrono::steady_clock::now() >= deadline) return;
    }
}

void turn::drain(queue& tasks, queue& source) {
    // Takes only what is there now. A task may destroy any other: it unlinks itself from this list
    // too.
    tasks.swap(source);
    while (!tasks.empty()) {
        task& next = tasks.front();
        tasks.pop_front();
        next.act_(next.self_);
    }
}

} // namespace streamld
