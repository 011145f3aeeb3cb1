#pragma once
// libpq/ speaks with a Postgres server without blocking, and knows nothing of streams.
//
// One connection to Postgres, driven by libpq without blocking. It belongs to one loop on one
// thread and is used by one coroutine at a time. Queries use libpq's pipeline mode, so those
// that are sent together cost one round trip. Correctness depends on no session state, so the
// connection works through a transaction pooler. It prepares no statements there.

#include "store/engine.hpp"
#include "store/postgres/libpq/connector.hpp"
#include "store/postgres/libpq/dsn.hpp"
#include "store/postgres/libpq/fault.hpp"
#include "store/postgres/libpq/query.hpp"
#include "store/postgres/libpq/result.hpp"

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
    [[nodiscard]] static boost::asio::awaitable<std::unique_ptr<connection>>
    open(boost::asio::any_io_executor loop, const dsn& where, deadline_t deadline);

    /// Unlike open(), this neither checks nor configures the session.
    connection(boost::asio::any_io_executor loop, raw_connection made);
    connection(const connection&) = delete;
    connection& operator=(const connection&) = delete;
    /// Closes at once; the server rolls back and, from version 14, stops the statement. Nothing
    /// else cancels one, since libpq's PQcancel would block the loop.
    ~connection();

    /// Sends the queries as one pipeline and waits for every answer. If one fails, those behind it
    /// are not run; a transaction left open in its failed state is ended with `recovery`; then the
    /// first fault is thrown. If the deadline passes or the connection breaks, the connection is
    /// broken and whether the queries took effect is not known (errc::unavailable). A deadline that
    /// has passed already sends nothing and breaks nothing (errc::busy, SQLSTATE 57014).
    /// Queries that end with a COMMIT leave the connection overdue in place of broken. A commit
    /// that no standby has confirmed, where the server should wait for one, is a fault.
    boost::asio::awaitable<std::vector<result>>
    exchange(std::vector<query> queries, deadline_t deadline, const char* recovery = "ROLLBACK");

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

    /// The server still works on a commit that nobody waits for any more. It may wait for a standby
    /// for as long as that is away, and keeps the session even if we close it.
    [[nodiscard]] bool is_overdue() const noexcept;

    /// An overdue connection may be closed now.
    [[nodiscard]] bool has_answered() const noexcept;

    [[nodiscard]] bool is_in_transaction() const noexcept;
    [[nodiscard]] int backend_pid() const noexcept;

    /// As the server says, e.g. 150018.
    [[nodiscard]] int server_version() const noexcept;

    /// Wakes a coroutine that waits in next_notification() or exchange(): it meets a fault, and the
    /// connection is broken. From the same thread.
    void abort() noexcept;

private:
    std::unique_ptr<pipeline> pipeline_;
    bool may_share_session_ = true; // By way of a pooler.
};

/// A statement without parameters or a caller that needs only one answer.
boost::asio::awaitable<result> ask(connection& db, query what, deadline_t deadline);

} // namespace streamld::store::postgres
