#include "store/backend/failure_cause.hpp"

#include <algorithm>

namespace streamld::store {

namespace causes {

using enum failure_cause;

constexpr const char* check_database =
    "check that the database is running and writable, and read the gateway's log";
constexpr const char* check_load =
    "check the database's locks and load, and read the gateway's log";
constexpr const char* free_space = "free disk space, and set retention rules";
constexpr const char* run_verify = "read the gateway's log, and run `streamld verify`";
constexpr const char* start_standby =
    "start the standby, or remove it from `synchronous_standby_names`";
constexpr const char* end_transaction =
    "find the program with `fuser -v FILE`, and make it end its transaction";
constexpr errc down = errc::unavailable;

// clang-format off
constexpr cause_description descriptions[] = {
    {unknown, down, "the store cannot be reached or written", check_database},
    {overloaded, errc::busy, "the store is busy", check_load},
    {disk_full, errc::full, "no space left", free_space},
    {damaged, errc::corrupt, "the database is damaged", run_verify},
    {wrong_schema, errc::foreign, "the streamld schema is missing or has a different version",
     run_verify},

    {unreachable, down, "the database cannot be reached", check_database},
    {timeout, down, "the database did not respond in time", check_database},
    {restarting, down, "the database is stopping or starting", check_database},
    {login_refused, down, "the database refused the login",
     "check the role's password and `pg_hba.conf`, and read the gateway's log"},
    {login_stalled, down, "the database does not complete new logins",
     "connect to another database, and cancel any `VACUUM FULL` that waits in `pg_stat_activity`; "
     "otherwise, check the server's load"},
    {database_missing, down, "the database does not exist", check_database},
    {connection_limit, down, "the database has reached its connection limit",
     "close other sessions, or raise the limit of the role or the server"},
    {permission_denied, down, "the database role lacks a required permission",
     "as the owner of the schema, run the script of `streamld sql --engine postgres --roles`, and "
     "grant streamld_gateway to the gateway's role; the gateway's log names the object"},
    {read_only, down, "the database is read-only at the moment", check_database},
    {out_of_resources, down, "the database has insufficient resources", check_database},
    {storage_error, down, "the database reported a storage error", check_database},
    {canceled, down, "the statement was canceled by a database timeout or by an administrator",
     check_load},
    {idle_timeout, down, "the transaction was idle for too long", check_database},
    {transaction_timeout, down, "the transaction exceeded the database's time limit", check_load},
    {lock_timeout, errc::busy, "a lock could not be acquired in time", check_load},
    {conflict, errc::busy, "the transaction conflicted with another transaction", check_load},
    {stream_limit, errc::full, "the store has reached the maximum number of streams",
     "export the store, and import it into a new one"},
    {invalid_text, errc::invalid_payload, "a text value is not valid UTF-8", "send UTF-8"},
    {rejected, down, "the database refused the statement", check_database},
    {unexpected_reply, down, "the database sent an unexpected reply", check_database},
    {unconfirmed_commit, down, "no standby of the database has confirmed the write", start_standby},
    {missing_standby, down, "commits are waiting for a synchronous standby", start_standby},
    {stream_locked, errc::busy,
     "another transaction has locked the stream and did not release it in time", check_load},
    {prepared_transaction, errc::busy, "a prepared transaction holds a lock",
     "find it in `pg_prepared_xacts`, and run `COMMIT PREPARED` or `ROLLBACK PREPARED`"},
    {open_transaction, errc::busy, "another session holds a lock",
     "let that transaction finish, or end its session with `pg_terminate_backend`"},
    {capture_backlog, errc::busy, "they arrive faster than they can be published",
     "if the queue does not shrink, check the database's load"},
    {notifications_lost, down, "notifications stopped arriving", "read the gateway's log"},
    {pooled_listener, down, "notifications are not arriving", "bypass the pooler"},

    {file_locked, errc::busy, "another program holds the write lock", end_transaction},
    {file_full, errc::full, "no space is left on the disk for the store", free_space},
    {file_damaged, errc::corrupt, "the database file is damaged", run_verify},
    {file_replaced, errc::foreign, "the database file was replaced", run_verify},
    {file_inaccessible, down, "the database file cannot be read or written at the moment",
     check_database},
    {value_too_large, errc::too_large, "the value is larger than the store can hold", "send less"},
    {statement_failed, down, "a statement has failed",
     "read the cause in the gateway's log, and check your own triggers on streamld's tables"},
    {long_read, errc::busy, "another program keeps a read transaction open", end_transaction},
};
// clang-format on

static_assert(std::size(descriptions) == static_cast<std::size_t>(long_read) + 1);
static_assert(std::ranges::is_sorted(descriptions, {}, &cause_description::cause));

} // namespace causes

const cause_description& describe(failure_cause cause) noexcept {
    return causes::descriptions[static_cast<std::size_t>(cause)];
}

classified_error classify(const error& failure) {
    if (const auto* classified = dynamic_cast<const classified_error*>(&failure))
        return *classified;
    const auto* const first =
        std::ranges::find(causes::descriptions, failure.which(), &cause_description::code);
    return {
        failure,
        first <= &describe(failure_cause::wrong_schema) ? first->cause : failure_cause::unknown};
}

} // namespace streamld::store
