#pragma once
// The blocking Postgres client, for startup and for the operator's commands. It runs a `connection`
// on a private event loop in the caller's thread. Failures are thrown as store::error, with a
// message that names the database and never contains the password. The server ends a transaction
// that ask() has begun if a lock takes 30 seconds, or if this process is silent for a minute.

#include "store/backend/observer.hpp"
#include "store/common/heartbeat.hpp"
#include "store/postgres/libpq/connection.hpp"

#include <boost/asio/io_context.hpp>

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

namespace streamld::store::postgres {

class blocking_connection {
public:
    /// Connects once, to read or write a store's contents. `silence_max` limits how long each side
    /// waits for the other. Counting a large table can be slow, and so can the reader of an export,
    /// so with zero the client waits for a day, and a heartbeat keeps its transactions open.
    explicit blocking_connection(const std::string& url, std::chrono::seconds silence_max = {});

    /// Connects for setup work, such as schema changes. It retries for `timeout` while the server
    /// is down, starting, full or not yet promoted, and tells the observer why. Statements have no
    /// deadline, and a missing privilege or a conflicting object is reported as errc::foreign.
    blocking_connection(dsn where, std::chrono::milliseconds timeout, store_observer& observer);

    /// Runs the queries in one round trip. A failure rolls back the open transaction.
    std::vector<result> ask(std::vector<query> queries);
    result ask(query statement);

    template <class... Arguments>
    result ask(std::string sql, const Arguments&... arguments) {
        return ask(query(std::move(sql), arguments...));
    }

    /// See connection::run_script(). `tick` is called five times a second, and at the start and
    /// the end. If it throws, the connection must not be used again.
    void run_script(
        const std::string& sql, const std::function<void()>& tick = [] {}
    );

    /// `mode` is the SQL after BEGIN.
    void begin(const std::string& mode) { ask("BEGIN " + mode); }

    /// False if the connection can no longer be used.
    [[nodiscard]] bool has_open_transaction() const;

    /// Makes the current call and all later ones fail. Any thread can call it.
    void interrupt();

    /// For setup connections, which have no heartbeat.
    [[nodiscard]] const connection& raw() const noexcept { return *raw_; }

    /// The role of a setup connection.
    [[nodiscard]] const std::string& user() const noexcept { return user_; }

    /// Returns an error whose message names the database.
    [[nodiscard]] error refusal(errc code, const std::string& message) const;

private:
    void connect_with_retries(deadline_t until, store_observer& observer);
    [[nodiscard]] deadline_t deadline() const noexcept;
    [[nodiscard]] time_limits limits() const noexcept;
    [[nodiscard]] error translate(const postgres_fault& fault) const;

    std::unique_ptr<boost::asio::io_context> loop_ = std::make_unique<boost::asio::io_context>(1);
    const dsn where_;
    const std::chrono::seconds silence_max_{};
    const bool is_setup_ = false;
    std::string user_;
    std::unique_ptr<connection> raw_;
    std::unique_ptr<heartbeat> heartbeat_ = std::make_unique<heartbeat>();
};

} // namespace streamld::store::postgres
