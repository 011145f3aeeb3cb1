#pragma once
// libpq/ speaks with a Postgres server without blocking, and knows nothing of streams.
//
// One connection to Postgres, driven by libpq without blocking. It belongs to one loop on one
// thread and is used by one coroutine at a time. Queries use libpq's pipeline mode, so those
// that are sent together cost one round trip. Correctness depends on no session state, so the
// connection works through a transaction pooler. It prepares no statements there. If a session
// loses a prepared statement anyway, the connection repeats the transaction without it.

#include "store/postgres/libpq/connector.hpp"
#include "store/postgres/libpq/dsn.hpp"
#include "store/postgres/libpq/fault.hpp"
#include "store/postgres/libpq/query.hpp"
#include "store/postgres/libpq/result.hpp"
#include "store/postgres/libpq/time_limits.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <memory>
#include <optional>
#include <string>
#include <vector>

namespace streamld::store::postgres {

class pipeline;

class connection {
public:
    /// Resolves the host names anew (failover may have moved them) and connects; host names are
    /// resolved by Asio, so the loop is never blocked by DNS. Throws postgres_fault
    /// (errc::unavailable, also for a refused login: somebody may be mending it; errc::foreign only
    /// for a database whose encoding is not UTF8). `where` outlives the call.
    [[nodiscard]] static boost::asio::awaitable<std::unique_ptr<connection>> open(
        boost::asio::any_io_executor loop,
        const dsn& where,
        deadline_t deadline,
        stalled_logins* stalled = nullptr
    );

    /// Unlike open(), this neither checks nor configures the session.
    connection(boost::asio::any_io_executor loop, raw_connection made);
    connection(const connection&) = delete;
    connection& operator=(const connection&) = delete;
    /// Closes at once. The server rolls back when it notices that, at the latest at a time limit.
    /// Nothing cancels a statement earlier, because libpq's PQcancel would block the loop.
    ~connection();

    /// Sends the queries as one pipeline, and returns one result for each. Their transaction has
    /// time limits. Behind a pooler, they follow from the deadline, and cost a statement. A session
    /// of its own keeps those of the longest deadline so far.
    ///
    /// If a query fails, the later ones do not run, the transaction is rolled back, and the fault
    /// is thrown. So is a commit that a synchronous standby has not confirmed. If the connection
    /// breaks or becomes overdue, the outcome is unknown (errc::unavailable). If the deadline has
    /// already passed, nothing is sent (errc::busy, SQLSTATE 57014).
    boost::asio::awaitable<std::vector<result>>
    exchange(std::vector<query> queries, deadline_t deadline);

    /// The same, with other limits or none. They apply only if the queries begin a transaction,
    /// explicitly or not. `recovery` ends a failed transaction.
    boost::asio::awaitable<std::vector<result>> exchange(
        std::vector<query> queries,
        deadline_t deadline,
        std::optional<time_limits> limits,
        const char* recovery = "ROLLBACK"
    );

    /// The next exchange() sets the limits of the session, even if they become shorter.
    void forget_session_limits() noexcept { session_limit_ = {}; }

    /// Runs any number of statements outside pipeline mode, and discards their results. Unlike
    /// exchange(), it does not roll back a failed transaction, or report an unconfirmed commit.
    boost::asio::awaitable<void> run_script(std::string sql, deadline_t deadline);

    /// The latest message that a statement has sent with RAISE INFO.
    [[nodiscard]] const std::string& last_info() const noexcept;

    /// The payload of the next notification, or nothing at `until`. Notifications that arrive
    /// during an exchange are kept for the next call. Throws postgres_fault when the connection
    /// ends, after the last of them.
    boost::asio::awaitable<std::optional<std::string>> next_notification(deadline_t until);

    [[nodiscard]] bool is_broken() const noexcept;

    /// Looks, without waiting, whether the server has closed an idle connection.
    [[nodiscard]] bool is_alive() noexcept;

    /// The deadline of a commit, or of a statement with a limit, has passed. The connection cannot
    /// be used again. Closing it would not end the session, so it still counts as one.
    [[nodiscard]] bool is_overdue() const noexcept;

    /// True if the server has responded to an overdue connection, or should have enforced its limit
    /// by now. A commit can wait for a standby indefinitely.
    [[nodiscard]] bool may_close() const noexcept;

    /// libpq's buffers grow to the largest statement and row, and only closing frees them.
    [[nodiscard]] bool has_large_buffers() const noexcept;

    [[nodiscard]] bool is_in_transaction() const noexcept;
    [[nodiscard]] int backend_pid() const noexcept;

    /// As the server says, e.g. 150018.
    [[nodiscard]] int server_version() const noexcept;

    /// Wakes a coroutine that waits in next_notification() or exchange(): it meets a fault, and the
    /// connection is broken. From the same thread.
    void abort() noexcept;

private:
    [[nodiscard]] std::vector<query>
    settings_for(bool is_begin, const std::optional<time_limits>& limits) const;

    std::unique_ptr<pipeline> pipeline_;
    std::chrono::milliseconds session_limit_{0}; // For a statement, if the session has limits.
    bool may_share_session_ = true;              // By way of a pooler.
};

/// A statement without parameters or a caller that needs only one answer.
boost::asio::awaitable<result> ask(connection& db, query what, deadline_t deadline);

} // namespace streamld::store::postgres
