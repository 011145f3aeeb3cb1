#pragma once
// libpq in its pipeline mode: questions go out together, answers come back in order, and whatever
// ends the connection breaks it for good. The inner part of `connection`, whose rules hold here
// too.

#include "store/postgres/libpq/connection.hpp"
#include "store/postgres/libpq/connector.hpp"
#include "store/postgres/libpq/socket_watch.hpp"

#include <boost/asio/any_io_executor.hpp>
#include <boost/asio/awaitable.hpp>

#include <algorithm>
#include <deque>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

namespace streamld::store::postgres {

/// What came back for one pipeline.
struct answers {
    std::vector<result> results;
    std::optional<postgres_fault> fault; // The first.
    bool is_complete = false;            // The synchronisation point was reached.
};

class pipeline {
public:
    pipeline(boost::asio::any_io_executor loop, raw_connection made);
    pipeline(const pipeline&) = delete;
    pipeline& operator=(const pipeline&) = delete;

    /// Into libpq's buffer, with a synchronisation point behind. Throws if the connection is
    /// broken.
    void send(const std::vector<query>& queries);

    /// Writes, and reads until the synchronisation point. Throws if the connection ends before; a
    /// statement's fault is in the answers. If the deadline passes and `keep_until` is later, the
    /// connection is overdue until then, instead of broken.
    boost::asio::awaitable<void>
    collect(answers& to, deadline_t deadline, deadline_t keep_until = {});

    [[nodiscard]] bool should_prepare(const query& next) const;

    /// Takes a round trip, after which send() uses the prepared statement. If the server refuses,
    /// the connection stops preparing. Preparing can wait for a lock, so `settings` run first, and
    /// a timeout is thrown.
    boost::asio::awaitable<void> prepare(
        const query& next,
        const std::vector<query>& settings,
        deadline_t deadline,
        deadline_t keep_until
    );

    /// From now on, every statement is sent as text.
    void stop_preparing() noexcept;

    /// Ends a failed transaction. What fails here is not told: it has broken the connection.
    boost::asio::awaitable<void> recover(std::string statement, deadline_t deadline);

    boost::asio::awaitable<std::optional<std::string>> next_notification(deadline_t until);

    boost::asio::awaitable<void> run_script(std::string sql, deadline_t deadline);

    [[nodiscard]] const std::string& last_info() const noexcept { return last_info_; }

    /// Closes the socket now, so that the server notices; `why` is what everybody meets from here.
    void break_off(postgres_fault why) noexcept;

    /// For the log, in our own words.
    [[nodiscard]] static postgres_fault lost(const std::string& words);

    void require_unbroken() const;

    [[nodiscard]] bool is_broken() const noexcept { return raw_ == nullptr; }

    [[nodiscard]] bool looks_alive() noexcept;

    [[nodiscard]] bool is_overdue() const noexcept { return overdue_until_.has_value(); }

    /// See connection::has_large_buffers().
    [[nodiscard]] bool has_large_buffers() const noexcept { return largest_message_ > 2 << 20; }

    /// See connection::may_close().
    [[nodiscard]] bool may_close() const noexcept;

    /// True once, if a commit's wait for a standby was cancelled since the last call.
    [[nodiscard]] bool take_unconfirmed() noexcept { return std::exchange(is_unconfirmed_, false); }

    [[nodiscard]] bool is_in_transaction() const noexcept; // Or broken.
    [[nodiscard]] bool is_in_failed_transaction() const noexcept;
    [[nodiscard]] std::string server_encoding() const; // Empty: not told.

    [[nodiscard]] int backend_pid() const noexcept { return backend_pid_; }

    [[nodiscard]] int server_version() const noexcept { return server_version_; }

private:
    void note_message(std::size_t bytes) noexcept {
        largest_message_ = std::max(largest_message_, bytes);
    }

    static void on_notice(void* self, const pg_result* notice);
    void send(const query& next);
    void require_sent(int status);
    [[nodiscard]] bool read();
    void take_answers(answers& to);
    void take(pg_result* raw, answers& to);
    void take_notifications();
    [[nodiscard]] postgres_fault end_of_connection() const;

    int backend_pid_;
    int server_version_;
    raw_connection raw_; // Null once it is broken.
    socket_watch watch_; // Behind it: lets go of the socket before that is closed.
    std::deque<std::string> notifications_;  // Their payloads.
    std::optional<postgres_fault> farewell_; // The server said that it closes the connection.
    std::optional<postgres_fault> broken_by_;
    std::map<std::string, std::string> prepared_names_; // By SQL text.
    std::string last_info_;
    std::optional<deadline_t> overdue_until_;
    bool is_preparing_ = true;
    bool is_unconfirmed_ = false;
    std::size_t largest_message_ = 0;
};

} // namespace streamld::store::postgres
