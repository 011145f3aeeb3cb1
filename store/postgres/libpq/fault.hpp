#pragma once
// A failure of Postgres or of the connection to it. Its cause follows from the SQLSTATE.

#include "store/backend/failure_cause.hpp"

#include <string>

struct pg_result;
struct pg_conn;

namespace streamld::store::postgres {

class postgres_fault : public classified_error {
public:
    /// `message` is the first line of the server or of libpq. It never contains the password.
    postgres_fault(failure_cause cause, std::string sqlstate, std::string message)
        : classified_error(cause, std::move(message)), sqlstate_(std::move(sqlstate)) {}

    /// The code and the detail of `base` replace those of the SQLSTATE's cause.
    postgres_fault(error base, std::string sqlstate, std::string message);

    /// Five characters, empty where the server said nothing (the connection broke).
    [[nodiscard]] const std::string& sqlstate() const noexcept { return sqlstate_; }

    /// The DETAIL field of the server's error, or an empty string.
    [[nodiscard]] const std::string& server_detail() const noexcept { return server_detail_; }

    /// The connection must not be used again: it broke, or the server has ended the session.
    [[nodiscard]] bool ends_connection() const noexcept;

    [[nodiscard]] bool is_read_only() const noexcept { return cause() == failure_cause::read_only; }

    /// The server works but objects to the statement, as a trigger or a constraint does.
    [[nodiscard]] bool is_rejection() const noexcept;

    /// The statements may have taken effect: the connection broke, or no standby has confirmed what
    /// is committed here.
    [[nodiscard]] bool may_have_committed() const noexcept;

    /// A time limit or an administrator has canceled the statement.
    [[nodiscard]] bool is_timeout() const noexcept {
        return is_lock_timeout() || sqlstate_ == "57014";
    }

    [[nodiscard]] bool is_lock_timeout() const noexcept { return sqlstate_ == "55P03"; }

private:
    friend postgres_fault fault_of(const pg_result& failed);

    std::string sqlstate_;
    std::string server_detail_;
};

/// The commit's wait for a standby was cut short: it is durable on this server alone.
[[nodiscard]] postgres_fault unconfirmed_commit();

/// The reply does not belong to the statement, so the connection must not be used again.
[[nodiscard]] postgres_fault unexpected_reply();

/// See stalled_logins.
[[nodiscard]] postgres_fault stalled_login();

/// An unknown SQLSTATE has the cause `rejected`.
[[nodiscard]] postgres_fault fault_of(std::string sqlstate, std::string message);

[[nodiscard]] postgres_fault fault_of(const pg_result& failed);

/// The connection itself broke.
[[nodiscard]] postgres_fault fault_of(const pg_conn& broken);

/// The connection could not be made. With the SQLSTATE of a server that refused it, if the
/// connection's messages are verbose.
[[nodiscard]] postgres_fault fault_of_connecting(const char* text);

} // namespace streamld::store::postgres
