#pragma once
// Opens the connections of a pool in the background, and remembers why that fails. After a failure,
// no login starts for a short time. Single thread; the loop must not run after the destructor.

#include "store/postgres/libpq/connection.hpp"

#include <boost/asio/cancellation_signal.hpp>

#include <chrono>
#include <exception>
#include <functional>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

namespace streamld::store::postgres {

struct login {
    deadline_t began{};
    deadline_t deadline{};
    boost::asio::cancellation_signal cancellation;
    bool is_canceled = false;
    bool is_running = true;
    // A login that has ended has one of these two, unless it was canceled.
    std::unique_ptr<connection> db;
    std::optional<postgres_fault> fault;
    bool starts_pause = false; // Of the logins that fail together, only the first does.
};

class logins {
public:
    /// `where` must outlive this object.
    logins(boost::asio::any_io_executor loop, const dsn& where)
        : loop_(std::move(loop)), where_(where) {}

    /// `on_end` is called once, by the deadline, and never from within this function.
    std::shared_ptr<const login> start(deadline_t deadline, std::function<void(login&)> on_end);

    void cancel_all() noexcept;

    [[nodiscard]] std::size_t running() const noexcept { return running_.size(); }

    /// Logins run one at a time, unless one hangs. They are expensive, so an overloaded server
    /// would complete none of many in time, and their retries would keep it overloaded.
    [[nodiscard]] bool must_wait() const noexcept;

    /// Returns why no login may start now, if the pool may have `room` more sessions.
    [[nodiscard]] std::optional<postgres_fault> obstacle(std::size_t room);

    /// True from a failure until the next success.
    [[nodiscard]] bool are_failing() const noexcept { return fault_.has_value(); }

    /// The same, if the server itself has refused the login.
    [[nodiscard]] bool are_refused() const noexcept {
        return fault_ && !fault_->sqlstate().empty();
    }

private:
    void note_success() noexcept;
    void note_failure(login& failed, const std::exception_ptr& cause);

    boost::asio::any_io_executor loop_;
    const dsn& where_;
    std::vector<std::shared_ptr<login>> running_;
    stalled_logins stalled_;
    std::optional<postgres_fault> fault_;
    deadline_t succeeded_at_{};
    deadline_t paused_until_{};
    std::chrono::milliseconds pause_{0};
};

} // namespace streamld::store::postgres
