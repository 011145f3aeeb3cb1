#pragma once
// The pacing of conflated readers. Such a reader reads the store in rounds, each of which has only
// the newest event of a key. Readers that start a round at the same tick share their reads.
// Positions are sequence numbers for a stream, and journal entries for a pattern. Single thread.

#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <memory>

namespace streamld {

/// Shared by the readers of one view. It ticks only if there is work, and at most once per
/// interval.
class conflation_timer : public std::enable_shared_from_this<conflation_timer> {
public:
    using clock = std::chrono::steady_clock;

    conflation_timer(
        boost::asio::io_context& loop, clock::duration interval, std::function<void()> on_tick
    );

    /// Records the position of the newest event, and schedules a tick.
    void set_newest(std::int64_t position);

    [[nodiscard]] std::int64_t newest() const noexcept { return newest_; }

private:
    friend class conflation_round;
    void request_tick();

    boost::asio::steady_timer timer_;
    clock::duration interval_;
    std::function<void()> on_tick_;
    clock::time_point last_tick_ = clock::now() - interval_;
    std::int64_t newest_ = 0;
    std::int64_t newest_at_tick_ = 0;
    bool is_scheduled_ = false;
};

/// The current round of one reader.
class conflation_round {
public:
    explicit conflation_round(std::int64_t end) noexcept : end_(end) {}

    [[nodiscard]] std::int64_t end() const noexcept { return end_; }

    /// For a reader that has finished its round at `position`. Starts the next round if the timer
    /// has just ticked. Otherwise, the timer will tick once there is something to read.
    bool start_next(conflation_timer& timer, std::int64_t position, bool has_delivered);

    /// A reader that is busy or slow skips a tick, because that round would be outdated.
    void skip_tick(const conflation_timer& timer) noexcept { seen_tick_ = timer.last_tick_; }

private:
    std::int64_t end_;
    conflation_timer::clock::time_point began_ = conflation_timer::clock::now();
    conflation_timer::clock::time_point seen_tick_;
};

} // namespace streamld
