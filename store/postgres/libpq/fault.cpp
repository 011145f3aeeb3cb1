#include "store/postgres/libpq/fault.hpp"

#include <libpq-fe.h>

#include <string_view>
#include <utility>

namespace streamld::store::postgres {

namespace {

// As the server has it: a warning, since the commit itself went well.
constexpr const char* unconfirmed_state = "01000";

/// The first prefix that matches counts.
failure_cause cause_of(std::string_view sqlstate) noexcept {
    using enum failure_cause;
    // clang-format off
    static constexpr std::pair<std::string_view, failure_cause> causes[] = {
        {"08", unreachable}, {"2200H", stream_limit}, {"22021", invalid_text},
        {"22P05", invalid_text}, {"25006", read_only}, {"25P03", idle_timeout},
        {"25P04", transaction_timeout}, {"28", login_refused}, {"3D000", database_missing},
        {"3F000", wrong_schema}, {"40001", conflict}, {"40P01", conflict},
        {"42501", permission_denied}, {"42703", wrong_schema}, {"42883", wrong_schema},
        {"42P01", wrong_schema}, {"53100", disk_full}, {"53300", connection_limit},
        {"53", out_of_resources}, {"55P03", lock_timeout}, {"57014", canceled},
        {"57P", restarting}, {"58", storage_error}, {"XX001", damaged}, {"XX002", damaged}};
    // clang-format on
    for (const auto& [prefix, cause] : causes)
        if (sqlstate.starts_with(prefix)) return cause;
    return rejected;
}

std::string first_line(const char* text) {
    const std::string_view all = text == nullptr ? "" : text;
    return std::string(all.substr(0, all.find('\n')));
}

} // namespace

postgres_fault::postgres_fault(error base, std::string sqlstate, std::string message)
    : classified_error(std::move(base), cause_of(sqlstate), std::move(message)),
      sqlstate_(std::move(sqlstate)) {}

bool postgres_fault::ends_connection() const noexcept {
    using enum failure_cause;
    return sqlstate_.empty() || cause() == restarting || cause() == unreachable ||
           cause() == idle_timeout || cause() == transaction_timeout;
}

bool postgres_fault::is_rejection() const noexcept {
    return !may_have_committed() &&
           (cause() == failure_cause::invalid_text || cause() == failure_cause::rejected);
}

bool postgres_fault::may_have_committed() const noexcept {
    return sqlstate_.empty() || sqlstate_ == unconfirmed_state;
}

postgres_fault unconfirmed_commit() {
    return {
        failure_cause::unconfirmed_commit,
        unconfirmed_state,
        "the wait for synchronous replication was canceled"};
}

postgres_fault unexpected_reply() {
    return {
        failure_cause::unexpected_reply,
        {},
        "the results do not match the statements; check any proxy in front of the database"};
}

postgres_fault stalled_login() {
    return {
        failure_cause::login_stalled,
        {},
        "it may be overloaded, or a command such as VACUUM FULL may have locked a system catalog"};
}

postgres_fault fault_of(std::string sqlstate, std::string message) {
    const failure_cause cause = cause_of(sqlstate);
    return {cause, std::move(sqlstate), std::move(message)};
}

postgres_fault fault_of(const pg_result& failed) {
    const char* sqlstate = PQresultErrorField(&failed, PG_DIAG_SQLSTATE);
    const char* primary = PQresultErrorField(&failed, PG_DIAG_MESSAGE_PRIMARY);
    std::string message = first_line(primary != nullptr ? primary : PQresultErrorMessage(&failed));
    // Where libpq speaks for itself, the connection is gone.
    if (sqlstate == nullptr) return {failure_cause::unreachable, {}, std::move(message)};
    postgres_fault fault = fault_of(std::string(sqlstate), std::move(message));
    if (const char* detail = PQresultErrorField(&failed, PG_DIAG_MESSAGE_DETAIL))
        fault.server_detail_ = detail;
    return fault;
}

postgres_fault fault_of(const pg_conn& broken) {
    return {failure_cause::unreachable, {}, first_line(PQerrorMessage(&broken))};
}

// libpq gives the SQLSTATE of a login only in the text, after a severity in any language:
// `...: FATAL:  53300: sorry, too many clients already`.
postgres_fault fault_of_connecting(const char* text) {
    std::string message = first_line(text);
    constexpr std::string_view letters = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const std::size_t severity_end = message.find(":  ");
    std::string sqlstate;
    if (severity_end != std::string::npos) sqlstate = message.substr(severity_end + 3, 5);
    const bool is_sqlstate = sqlstate.size() == 5 &&
                             sqlstate.find_first_not_of(letters) == std::string::npos &&
                             message.compare(severity_end + 8, 2, ": ") == 0;
    if (!is_sqlstate) return {failure_cause::unreachable, {}, std::move(message)};
    message.erase(severity_end + 3, 7);
    // An operator can correct any refusal of a login, so the code is always that of an outage.
    const error refusal(errc::unavailable, describe(cause_of(sqlstate)).text);
    return {refusal, std::move(sqlstate), std::move(message)};
}

} // namespace streamld::store::postgres
