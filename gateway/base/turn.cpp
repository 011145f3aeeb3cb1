#include "base/turn.hpp"

#include <boost/asio/post.hpp>

namespace streamld {

namespace {

// So many rounds of woken coroutines waking others before the kernel is asked for news again.
constexpr int rounds_max = 8;

// A turn starts no further background task after this time.
constexpr std::chrono::microseconds background_budget{250};

} // namespace

void turn::soon(task& work) {
    if (!work.is_linked()) soon_.push_back(work);
    arm();
}

void turn::at_end(task& work) {
    if (!work.is_linked()) at_end_.push_back(work);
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
    is_running_ = false;
    if (!background_.empty()) run_background();
    // Armed until here: what the tasks queued needed no post of its own.
    is_armed_ = false;
    if (!soon_.empty() || !at_end_.empty() || !background_.empty()) arm();
}

void turn::run_background() {
    const auto deadline = std::chrono::steady_clock::now() + background_budget;
    do {
        task& next = background_.front();
        background_.pop_front();
        next.act_(next.self_);
    } while (!background_.empty() && std::chrono::steady_clock::now() < deadline);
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
