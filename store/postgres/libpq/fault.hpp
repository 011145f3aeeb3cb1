#pragma once
// What Postgres or the way to it says when something fails. An error of the store whose detail()
// is fit for clients; `words` and `sqlstate` are for the log.

#include "store/errors.hpp"

#include <string>

struct pg_result;
struct pg_conn;

namespace streamld::store::postgres {

inline constexpr const char* close_after_advice =
    "the store cannot save closeAfter in a retention rule until the owner of the schema runs "
    "`streamld migrate STORE`";

class postgres_fault : public error {
public:
    postgres_fault(errc code, const std::string& detail, std::string sqlstate, std::string words);

    /// Five characters, empty where the server said nothing (the connection broke).
    [[nodiscard]] const std::string& sqlstate() const noexcept { return sqlstate_; }

    /// The server's or libpq's first line, without a newline. Never contains the password.
    [[nodiscard]] const std::string& words() const noexcept { return words_; }

    /// The DETAIL field of the server's error, or an empty string.
    [[nodiscard]] const std::string& server_detail() const noexcept { return server_detail_; }

    /// All there is to say, for the log.
    [[nodiscard]] std::string for_log() const { return detail() + ": " + words_; }

    /// The connection must not be used again: it broke, or the server has ended the session.
    [[nodiscard]] bool ends_connection() const noexcept;

    [[nodiscard]] bool is_read_only() const noexcept { return sqlstate_ == "25006"; }

    /// The server works but objects to the statement, as a trigger or a constraint does.
    [[nodiscard]] bool is_rejection() const noexcept;

    /// The statements may have taken effect: the connection broke, or no standby has confirmed what
    /// is committed here.
    [[nodiscard]] bool may_have_committed() const noexcept;

    /// The server takes no more connections; those that there are work on.
    [[nodiscard]] bool is_full_server() const noexcept { return sqlstate_ == "53300"; }

    /// A time limit or an administrator has canceled the statement.
    [[nodiscard]] bool is_timeout() const noexcept {
        return is_lock_timeout() || sqlstate_ == "57014";
    }

    [[nodiscard]] bool is_lock_timeout() const noexcept { return sqlstate_ == "55P03"; }

private:
    friend postgres_fault fault_of(const pg_result& failed);

    std::string sqlstate_;
    std::string words_;
    std::string server_detail_;
};

/// The commit's wait for a standby was cut short: it is durable on this server alone.
[[nodiscard]] postgres_fault unconfirmed_commit();

/// The reply does not belong to the statement, so the connection must not be used again.
[[nodiscard]] postgres_fault unexpected_reply();

/// See stalled_logins.
[[nodiscard]] postgres_fault stalled_login();

/// By the closed list of what each SQLSTATE means. Unknown ones are `unavailable`.
[[nodiscard]] postgres_fault fault_of(std::string sqlstate, std::string words);

[[nodiscard]] postgres_fault fault_of(const pg_result& failed);

/// The connection itself broke.
[[nodiscard]] postgres_fault fault_of(const pg_conn& broken);

/// The connection could not be made. With the SQLSTATE of a server that refused it, if the
/// connection's messages are verbose.
[[nodiscard]] postgres_fault fault_of_connecting(const pg_conn& failed);
[[nodiscard]] postgres_fault fault_of_connecting(std::string words);

} // namespace streamld::store::postgres
