#pragma once
// A blocking connection for what an operator waits for: the start, the commands. Whatever fails is
// an error with words for the operator; they name the database and never the password.

#include "store/engine.hpp"
#include "store/postgres/libpq/connector.hpp"
#include "store/postgres/libpq/dsn.hpp"

#include <chrono>
#include <functional>
#include <memory>
#include <string>
#include <vector>

struct pg_result;

namespace streamld::store::postgres {

class operator_session {
public:
    /// Connects again and again until `patience` is over while the server is away, starting, full
    /// or a standby that has not taken over yet. The observer hears what is waited for.
    operator_session(
        const dsn& where, std::chrono::milliseconds patience, store_observer& observer
    );

    /// Any number of statements.
    void run(const std::string& sql) const;

    /// As run(), but calls `tick` with the server's latest notice at least five times a second. If
    /// `tick` throws, the session must be closed.
    void
    run_watched(const std::string& sql, const std::function<void(const std::string&)>& tick) const;

    /// Makes the current call and all later ones fail. Any thread.
    void interrupt() const noexcept;

    /// True if a connection pooler stands between this session and the server.
    [[nodiscard]] bool is_pooled() const;

    /// The first column of the first row, as text; empty if there is none. The parameters $1, $2,
    /// ... are texts.
    [[nodiscard]] std::string
    value(const std::string& sql, const std::vector<std::string>& parameters = {}) const;

    /// As value(), but returns all rows and columns. NULL becomes an empty string.
    [[nodiscard]] std::vector<std::vector<std::string>>
    rows(const std::string& sql, const std::vector<std::string>& parameters = {}) const;

    /// As the server says, e.g. 150018.
    [[nodiscard]] int server_version() const noexcept;

    [[nodiscard]] std::string encoding() const; // Of the database.

    [[nodiscard]] const std::string& user() const noexcept { return user_; }

    [[nodiscard]] error refusal(errc code, const std::string& words) const;

private:
    struct clear {
        void operator()(pg_result* raw) const noexcept;
    };

    using answer = std::unique_ptr<pg_result, clear>;

    answer checked(pg_result* raw) const;
    [[nodiscard]] error refusal_of(const pg_result* failed) const;

    std::string place_;
    std::string user_;
    std::unique_ptr<std::string> notice_ = std::make_unique<std::string>(); // Written by libpq.
    raw_connection raw_;
};

} // namespace streamld::store::postgres
