#pragma once
// Why a store fails. An error code is too coarse for a remedy, so code that must tell failures
// apart compares their causes, and never their texts. This header is not installed. Any thread.

#include "store/errors.hpp"

#include <optional>
#include <string>

namespace streamld::store {

// clang-format off
enum class failure_cause {
    // Both engines. These are also the causes of errors that have only a code.
    unknown, overloaded, disk_full, damaged, wrong_schema,
    // Postgres
    unreachable, timeout, restarting, login_refused, login_stalled, database_missing,
    connection_limit, permission_denied, read_only, out_of_resources, storage_error, canceled,
    idle_timeout, transaction_timeout, lock_timeout, conflict, stream_limit, invalid_text, rejected,
    unexpected_reply, unconfirmed_commit, missing_standby, stream_locked, prepared_transaction,
    open_transaction, capture_backlog, notifications_lost, pooled_listener,
    // SQLite
    file_locked, file_full, file_damaged, file_replaced, file_inaccessible, value_too_large,
    statement_failed, long_read,
};

// clang-format on

/// The texts contain no SQL, no path and no message of the database.
struct cause_description {
    failure_cause cause;
    errc code;
    const char* text;
    const char* remedy;
};

[[nodiscard]] const cause_description& describe(failure_cause cause) noexcept;

class classified_error : public error {
public:
    /// `database_message` is the database's or the driver's own text, which only the log may show.
    explicit classified_error(failure_cause cause, std::string database_message = {})
        : classified_error(
              error(describe(cause).code, describe(cause).text), cause, std::move(database_message)
          ) {}

    /// The code and the detail of `base` replace those of the cause.
    classified_error(error base, failure_cause cause, std::string database_message = {})
        : error(std::move(base)), cause_(cause), database_message_(std::move(database_message)) {}

    [[nodiscard]] failure_cause cause() const noexcept { return cause_; }

    [[nodiscard]] const std::string& database_message() const noexcept { return database_message_; }

    [[nodiscard]] std::string for_log() const {
        return database_message_.empty() ? detail() : detail() + ": " + database_message_;
    }

private:
    failure_cause cause_;
    std::string database_message_;
};

/// Copies an error with its cause. The copy is no longer the fault of a particular engine.
[[nodiscard]] classified_error classify(const error& failure);

} // namespace streamld::store
