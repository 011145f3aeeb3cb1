#include "store/postgres/libpq/fault.hpp"

#include <libpq-fe.h>

#include <array>
#include <string_view>
#include <utility>

namespace streamld::store::postgres {

namespace {

constexpr const char* unreachable = "the database cannot be reached";
constexpr const char* wrong_schema = "the streamld schema is missing or has a different version";

// As the server has it: a warning, since the commit itself went well.
constexpr const char* unconfirmed_state = "01000";

struct meaning {
    std::string_view prefix; // Of the SQLSTATE.
    errc code;
    const char* detail; // Fit for clients.
};

// The first line that fits counts.
constexpr std::array meanings{
    meaning{"53100", errc::full, "no space left"},
    meaning{"53300", errc::unavailable, "the database has reached its connection limit"},
    meaning{"53", errc::unavailable, "the database has insufficient resources"},
    meaning{"57P", errc::unavailable, "the database is stopping or starting"},
    meaning{
        "57014",
        errc::unavailable,
        "the statement was canceled by a database timeout or by an administrator"},
    meaning{"58", errc::unavailable, "the database reported a storage error"},
    meaning{"08", errc::unavailable, unreachable},
    meaning{"28", errc::unavailable, "the database refused the login"},
    meaning{"3D000", errc::unavailable, "the database does not exist"},
    meaning{"25006", errc::unavailable, "the database is read-only at the moment"},
    meaning{"25P03", errc::unavailable, "the transaction was idle for too long"},
    meaning{"25P04", errc::unavailable, "the transaction exceeded the database's time limit"},
    meaning{"55P03", errc::busy, "a lock could not be acquired in time"},
    meaning{"40001", errc::busy, "the transaction conflicted with another transaction"},
    meaning{"40P01", errc::busy, "the transaction conflicted with another transaction"},
    meaning{"XX001", errc::corrupt, "the database is damaged"},
    meaning{"XX002", errc::corrupt, "the database is damaged"},
    meaning{"42P01", errc::foreign, wrong_schema},
    meaning{"3F000", errc::foreign, wrong_schema},
    meaning{"42703", errc::foreign, wrong_schema},
    meaning{"42883", errc::foreign, wrong_schema},
    meaning{
        "2200H",
        errc::full,
        "the store has reached the maximum number of streams"}, // No id is left.
    meaning{"22021", errc::invalid_payload, "a text value is not valid UTF-8"},
    meaning{"22P05", errc::invalid_payload, "a text value is not valid UTF-8"},
    meaning{"42501", errc::unavailable, "the database role lacks a required permission"},
    meaning{"", errc::unavailable, "the database refused the statement"},
};

const meaning& meaning_of(std::string_view sqlstate) noexcept {
    for (const meaning& each : meanings)
        if (sqlstate.starts_with(each.prefix)) return each;
    return meanings.back();
}

std::string first_line(const char* text) {
    const std::string_view all = text == nullptr ? "" : text;
    return std::string(all.substr(0, all.find('\n')));
}

} // namespace

postgres_fault::postgres_fault(
    errc code, const std::string& detail, std::string sqlstate, std::string words
)
    : error(code, detail), sqlstate_(std::move(sqlstate)), words_(std::move(words)) {}

bool postgres_fault::ends_connection() const noexcept {
    if (sqlstate_.empty()) return true;
    constexpr std::array<std::string_view, 4> ends{"57P", "08", "25P03", "25P04"};
    for (const std::string_view prefix : ends)
        if (sqlstate_.starts_with(prefix)) return true;
    return false;
}

bool postgres_fault::is_rejection() const noexcept {
    if (may_have_committed()) return false;
    return which() == errc::invalid_payload || meaning_of(sqlstate_).prefix.empty();
}

bool postgres_fault::may_have_committed() const noexcept {
    return sqlstate_.empty() || sqlstate_ == unconfirmed_state;
}

postgres_fault unconfirmed_commit() {
    return {
        errc::unavailable,
        "no standby of the database has confirmed the write",
        unconfirmed_state,
        "the wait for synchronous replication was canceled"};
}

postgres_fault unexpected_reply() {
    return {
        errc::unavailable,
        "the database sent an unexpected reply",
        {},
        "the results do not match the statements; check any proxy in front of the database"};
}

postgres_fault stalled_login() {
    return {
        errc::unavailable,
        "the database does not complete new logins",
        {},
        "it may be overloaded, or a command such as VACUUM FULL may have locked a system catalog"};
}

postgres_fault fault_of(std::string sqlstate, std::string words) {
    if (sqlstate == "42883" && words.find("close_after =>") != std::string::npos)
        return {errc::unavailable, close_after_advice, std::move(sqlstate), std::move(words)};
    const meaning& found = meaning_of(sqlstate);
    return {found.code, found.detail, std::move(sqlstate), std::move(words)};
}

postgres_fault fault_of(const pg_result& failed) {
    const char* sqlstate = PQresultErrorField(&failed, PG_DIAG_SQLSTATE);
    const char* primary = PQresultErrorField(&failed, PG_DIAG_MESSAGE_PRIMARY);
    std::string words = first_line(primary != nullptr ? primary : PQresultErrorMessage(&failed));
    // Where libpq speaks for itself, the connection is gone.
    if (sqlstate == nullptr) return {errc::unavailable, unreachable, {}, std::move(words)};
    postgres_fault fault = fault_of(std::string(sqlstate), std::move(words));
    if (const char* detail = PQresultErrorField(&failed, PG_DIAG_MESSAGE_DETAIL))
        fault.server_detail_ = detail;
    return fault;
}

postgres_fault fault_of(const pg_conn& broken) {
    return {errc::unavailable, unreachable, {}, first_line(PQerrorMessage(&broken))};
}

postgres_fault fault_of_connecting(const pg_conn& failed) {
    return fault_of_connecting(first_line(PQerrorMessage(&failed)));
}

// libpq tells it in the text alone: `...: FATAL:  53300: sorry, too many clients already`.
postgres_fault fault_of_connecting(std::string words) {
    constexpr std::string_view letters = "0123456789ABCDEFGHIJKLMNOPQRSTUVWXYZ";
    const std::size_t severity_end = words.find(":  ");
    std::string sqlstate;
    if (severity_end != std::string::npos) sqlstate = words.substr(severity_end + 3, 5);
    const bool is_sqlstate = sqlstate.size() == 5 &&
                             sqlstate.find_first_not_of(letters) == std::string::npos &&
                             words.compare(severity_end + 8, 2, ": ") == 0;
    if (!is_sqlstate) return {errc::unavailable, unreachable, {}, std::move(words)};
    words.erase(severity_end + 3, 7);
    // Whatever it is, somebody may be mending it.
    return {errc::unavailable, meaning_of(sqlstate).detail, std::move(sqlstate), std::move(words)};
}

} // namespace streamld::store::postgres
