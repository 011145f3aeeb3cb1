#pragma once
// Makes a connection with libpq's non-blocking functions, trying each address of each host in turn
// with its share of the time: in this mode libpq has no time limit of its own, so one dead host
// would hide the others.

#include "store/postgres/libpq/dsn.hpp"
#include "store/requests.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <memory>
#include <vector>

struct pg_conn;

namespace streamld::store::postgres {

struct finish_connection {
    void operator()(pg_conn* raw) const noexcept;
};

using raw_connection = std::unique_ptr<pg_conn, finish_connection>;

/// Attempts that have timed out after the server had begun their sessions. Such a session waits for
/// a lock on a system catalog without any time limit, and does not notice a closed connection.
class stalled_logins {
public:
    void add(raw_connection attempt) { attempts_.push_back(std::move(attempt)); }

    /// Closes the attempts to which the server has responded by now, and counts the others.
    [[nodiscard]] std::size_t count() noexcept;

    void clear() noexcept { attempts_.clear(); }

private:
    std::vector<raw_connection> attempts_;
};

/// Throws the postgres_fault of the first server that refused the session, or else that of the last
/// address tried. `where` and `stalled`, which can be null, must outlive the call.
boost::asio::awaitable<raw_connection> connect(
    boost::asio::any_io_executor loop,
    const dsn& where,
    deadline_t deadline,
    stalled_logins* stalled
);

/// True if the server does not respond or accepts no connections at all. This call blocks.
[[nodiscard]] bool is_server_down(const dsn& where);

} // namespace streamld::store::postgres
