#include "base/periodic_task.hpp"

#include "base/job_log.hpp"
#include "base/nothrow.hpp"

#include <exception>
#include <string>
#include <utility>

namespace streamld {

periodic_task::periodic_task(boost::asio::io_context& loop, options chosen, job round)
    : options_(chosen), round_(std::move(round)), timer_(loop), turn_(loop),
      rounds_(turn_, log::failed_jobs_of(chosen.area)) {}

void periodic_task::start() {
    rounds_.spawn("rounds", run());
}

void periodic_task::wake() {
    is_woken_ = true;
    timer_.cancel();
}

void periodic_task::stop() {
    is_stopped_ = true;
    timer_.cancel();
}

boost::asio::awaitable<void> periodic_task::run() {
    for (int failures = 0; !is_stopped_;) {
        is_woken_ = false;
        timer_.expires_after(options_.interval);
        try {
            co_await round_();
            failures = 0;
        } catch (const std::exception& error) {
            if (++failures > options_.unlogged_failures)
                warning_.happened(
                    options_.area, std::string(options_.failure_message) + ": " + error.what()
                );
        }
        if (!is_stopped_ && !is_woken_) co_await timer_.async_wait(nothrow);
    }
}

} // namespace streamld
