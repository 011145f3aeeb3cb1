#pragma once
// Runs a job at a fixed interval, and logs its failures. A round never overlaps the previous one.
// Once started, it must be stopped and must finish before it is destroyed. Single thread.

#include "base/background_service.hpp"
#include "base/frequent_warning.hpp"
#include "base/nursery.hpp"
#include "base/turn.hpp"

#include <boost/asio/awaitable.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/steady_timer.hpp>

#include <chrono>
#include <functional>
#include <string_view>

namespace streamld {

class periodic_task : public background_service {
public:
    using clock = std::chrono::steady_clock;
    using job = std::function<boost::asio::awaitable<void>()>;

    /// The texts must be literals.
    struct options {
        std::string_view area;            // Of the log line.
        std::string_view failure_message; // The exception's text follows it.
        clock::duration interval;         // From the start of a round to the start of the next.
        int unlogged_failures = 0;        // In a row. The store reports a short outage itself.
    };

    periodic_task(boost::asio::io_context& loop, options chosen, job round);

    /// Starts the first round at once.
    void start() override;

    /// Starts the next round as soon as the current one has ended.
    void wake();

    /// Takes effect when the next round starts.
    void set_interval(clock::duration interval) noexcept { options_.interval = interval; }

    /// No further round starts.
    void stop() override;

    /// After stop(), waits for the current round.
    boost::asio::awaitable<void> join() override { return rounds_.join(); }

    [[nodiscard]] bool is_stopped() const noexcept { return is_stopped_; }

    /// True if the current round has used up its interval.
    [[nodiscard]] bool is_overdue() const { return clock::now() >= timer_.expiry(); }

private:
    boost::asio::awaitable<void> run();

    options options_;
    job round_;
    bool is_stopped_ = false;
    log::frequent_warning warning_;
    boost::asio::steady_timer timer_;
    bool is_woken_ = false;
    turn turn_;
    nursery rounds_;
};

} // namespace streamld
