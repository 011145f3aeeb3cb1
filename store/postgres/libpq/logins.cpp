#include "store/postgres/libpq/logins.hpp"

#include <boost/asio/bind_cancellation_slot.hpp>
#include <boost/asio/co_spawn.hpp>

#include <algorithm>

namespace streamld::store::postgres {

namespace {

namespace asio = boost::asio;
using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr milliseconds login_pause_min{100};
constexpr milliseconds login_pause_max{500}; // Adds to the duration of a failover.
constexpr milliseconds full_server_pause_max{2000};

// A login that times out sooner than this says nothing about the database.
constexpr milliseconds significant_timeout{1000};

postgres_fault login_fault(const std::exception_ptr& cause) {
    try {
        std::rethrow_exception(cause);
    } catch (const postgres_fault& fault) {
        return fault;
    } catch (const std::exception& other) {
        return fault_of_connecting(other.what());
    }
}

} // namespace

std::shared_ptr<const login>
logins::start(deadline_t deadline, std::function<void(login&)> on_end) {
    auto attempt = running_.emplace_back(std::make_shared<login>());
    attempt->began = clock::now();
    attempt->deadline = deadline;
    auto finish = [this, attempt, on_end = std::move(on_end)](
                      const std::exception_ptr& failure, std::unique_ptr<connection> opened
                  ) {
        std::erase(running_, attempt);
        attempt->is_running = false;
        attempt->db = std::move(opened);
        if (!failure)
            note_success();
        else if (!attempt->is_canceled)
            note_failure(*attempt, failure);
        on_end(*attempt);
    };
    asio::co_spawn(
        loop_,
        connection::open(loop_, where_, deadline, &stalled_),
        asio::bind_cancellation_slot(attempt->cancellation.slot(), std::move(finish))
    );
    return attempt;
}

void logins::cancel_all() noexcept {
    for (const auto& attempt : running_) {
        attempt->is_canceled = true;
        attempt->cancellation.emit(asio::cancellation_type::terminal);
    }
}

bool logins::must_wait() const noexcept {
    return !running_.empty() && clock::now() < running_.back()->began + significant_timeout;
}

std::optional<postgres_fault> logins::obstacle(std::size_t room) {
    if (fault_ && clock::now() < paused_until_) return fault_;
    if (stalled_.count() >= room) return stalled_login();
    return std::nullopt;
}

void logins::note_success() noexcept {
    stalled_.clear(); // Their connections were lost, or they are about to finish.
    fault_.reset();
    pause_ = {};
    succeeded_at_ = clock::now();
}

void logins::note_failure(login& failed, const std::exception_ptr& cause) {
    const postgres_fault& fault = failed.fault.emplace(login_fault(cause));
    const auto now = clock::now();
    const bool is_significant =
        now < failed.deadline ||
        (failed.deadline - failed.began >= significant_timeout && succeeded_at_ < failed.began);
    failed.starts_pause = is_significant && (!fault_ || now >= paused_until_);
    if (!failed.starts_pause) return;
    const milliseconds longest =
        fault.cause() == failure_cause::connection_limit ? full_server_pause_max : login_pause_max;
    pause_ = std::clamp(pause_ * 2, login_pause_min, longest);
    paused_until_ = now + pause_;
    fault_ = fault;
}

} // namespace streamld::store::postgres
