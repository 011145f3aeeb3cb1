#pragma once
// Runs what callers await, but publishes: work(connection) goes to the engine's loop and is lent a
// connection there. Each view of the engine owns one, which has the priority of its reads and
// records its failures. look_up() and write() may be called from any thread.

#include "store/backend/incident_list.hpp"
#include "store/backend/log_reader.hpp"
#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"

#include <functional>
#include <type_traits>
#include <utility>

namespace streamld::store::postgres {

class caller_lane {
public:
    static constexpr int read_tries = 4; // Half a second in all.

    caller_lane(
        engine_loop& loop, pool& connections, incident_list& incidents, read_priority priority
    )
        : loop_(loop), pool_(connections), incidents_(incidents), priority_(priority) {}

    [[nodiscard]] workload reads() const noexcept;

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
        return dispatch<T>(std::move(work), deadline, access::read);
    }

    template <class T, class Work>
    boost::asio::awaitable<T> write(Work work, deadline_t deadline) {
        return dispatch<T>(std::move(work), deadline, access::write);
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
    boost::asio::awaitable<T> run_on(workload kind, Work work, deadline_t deadline, int tries) {
        T value{};
        const attempt once = [&](connection& db) { return assign(value, work(db)); };
        co_await retry(kind, once, deadline, tries);
        co_return value;
    }

private:
    enum class access { read, write };

    /// Hides the type of the work, so that the thread switch and the retries are compiled once.
    using attempt = std::function<boost::asio::awaitable<void>(connection&)>;

    template <class Work>
    using result_of = typename std::invoke_result_t<Work, connection&>::value_type;

    template <class T>
    static boost::asio::awaitable<void> assign(T& value, boost::asio::awaitable<T> operation) {
        value = co_await std::move(operation);
    }

    /// The loop's thread uses this frame, which stays suspended until that thread has answered.
    template <class T, class Work>
    boost::asio::awaitable<T> dispatch(Work work, deadline_t deadline, access kind) {
        T value{};
        const attempt once = [&](connection& db) { return assign(value, work(db)); };
        co_await retry_on_loop(once, deadline, kind);
        co_return value;
    }

    boost::asio::awaitable<nothing>
    retry_on_loop(const attempt& once, deadline_t deadline, access kind);
    boost::asio::awaitable<nothing>
    retry(workload kind, const attempt& once, deadline_t deadline, int tries);
    void report(workload kind, const error& failure);

    engine_loop& loop_;
    pool& pool_;
    incident_list& incidents_;
    const read_priority priority_;
    std::function<void()> require_readable_; // Set if the engine is read-only.
};

} // namespace streamld::store::postgres
