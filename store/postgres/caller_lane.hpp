#pragma once
// Runs what callers await, but publishes: work(connection) goes to the engine's loop and is lent a
// connection there. The engine owns it; look_up() and write() may be called from any thread.

#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"

#include <algorithm>
#include <chrono>
#include <functional>
#include <optional>
#include <type_traits>
#include <utility>

namespace streamld::store::postgres {

class caller_lane {
public:
    static constexpr int read_tries = 4; // Half a second in all.

    /// `server_changed` is called when a connection has turned out to be dead.
    caller_lane(engine_loop& loop, pool& callers, std::function<void()> server_changed)
        : loop_(loop), callers_(callers), server_changed_(std::move(server_changed)) {}

    /// Makes every write fail. `require_readable` can refuse a read before it takes a connection.
    void make_read_only(std::function<void()> require_readable) {
        require_readable_ = std::move(require_readable);
    }

    void require_writable() const {
        if (require_readable_) throw error(errc::unavailable, "the store was opened read-only");
    }

    /// A read: idle connections that turn out to be dead are no reason to fail it.
    template <class T, class Work>
    boost::asio::awaitable<T> look_up(Work work, deadline_t deadline) {
        auto on_loop = [this, work = std::move(work), deadline]() mutable {
            return run_on<T>(callers_, std::move(work), deadline, read_tries);
        };
        return loop_.run<T>(std::move(on_loop));
    }

    template <class T, class Work>
    boost::asio::awaitable<T> write(Work work, deadline_t deadline) {
        require_writable();
        auto on_loop = [this, work = std::move(work), deadline]() mutable {
            return run_on<T>(callers_, std::move(work), deadline, 1);
        };
        co_return co_await loop_.run<T>(std::move(on_loop));
    }

    /// Runs Operation(connection, arguments..., deadline) with look_up(). Each attempt gets a copy
    /// of the arguments.
    template <auto Operation, class... Arguments>
    auto run_read(deadline_t deadline, Arguments... arguments) {
        auto work = [deadline, ... arguments = std::move(arguments)](connection& db) {
            return Operation(db, arguments..., deadline);
        };
        return look_up<result_of<decltype(work)>>(std::move(work), deadline);
    }

    /// The same with write(), which makes only one attempt.
    template <auto Operation, class... Arguments>
    auto run_write(deadline_t deadline, Arguments... arguments) {
        auto work = [deadline, ... arguments = std::move(arguments)](connection& db) mutable {
            return Operation(db, std::move(arguments)..., deadline);
        };
        return write<result_of<decltype(work)>>(std::move(work), deadline);
    }

    /// work(connection) with one of the pool's. A connection that turns out to be dead ends a try;
    /// where all were reset at once, connecting may fail for a moment, too, so the next one waits.
    template <class T, class Work>
    boost::asio::awaitable<T> run_on(pool& from, Work work, deadline_t deadline, int tries) {
        std::optional<postgres_fault> fault;
        for (int i = 0; i < tries && clock::now() < deadline; ++i) {
            if (i > 0) co_await sleep_until(std::min(deadline, clock::now() + i * retry_pause));
            fault.reset();
            if (require_readable_) require_readable_();
            lease db;
            try {
                db = co_await from.acquire(deadline);
            } catch (const postgres_fault& caught) {
                fault = caught; // The connections that there are may be good.
            }
            if (!db) continue;
            try {
                T value = co_await work(*db);
                co_return value;
            } catch (const postgres_fault& caught) {
                fault = caught;
            }
            // A standby cancels a statement that conflicts with recovery.
            if (fault->sqlstate() == "40001" || fault->sqlstate() == "40P01") continue;
            if (!fault->ends_connection()) break;
            db.give_back();
            server_changed_();
        }
        if (fault) throw *fault;
        throw error(errc::busy, "the deadline passed before the work began");
    }

private:
    using clock = std::chrono::steady_clock;

    template <class Work>
    using result_of = typename std::invoke_result_t<Work, connection&>::value_type;

    static constexpr std::chrono::milliseconds retry_pause{80}; // Longer each time.

    boost::asio::awaitable<void> sleep_until(deadline_t until) {
        signal nobody(loop_.executor());
        co_await nobody.wait(until);
    }

    engine_loop& loop_;
    pool& callers_;
    std::function<void()> server_changed_;
    std::function<void()> require_readable_; // Set if the engine is read-only.
};

} // namespace streamld::store::postgres
