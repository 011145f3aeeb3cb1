#include "store/postgres/operator_session.hpp"

#include "store/common/trouble.hpp"
#include "store/postgres/libpq/fault.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/io_context.hpp>
#include <boost/asio/use_future.hpp>

#include <libpq-fe.h>

#include <algorithm>
#include <functional>
#include <poll.h>
#include <sys/socket.h>
#include <thread>
#include <utility>

namespace streamld::store::postgres {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::chrono::seconds first_try{3}; // Then it is said what is waited for.
constexpr std::chrono::seconds later_tries{10};
constexpr std::chrono::seconds telling_interval{5};
constexpr std::chrono::milliseconds pause_least{50};
constexpr std::chrono::milliseconds pause_most{500};

/// As the running engine connects, but the caller waits, and hears now and then that it still does.
raw_connection
connect_and_wait(const dsn& where, deadline_t until, const std::function<void()>& still_waiting) {
    boost::asio::io_context loop;
    auto connecting = connect(loop.get_executor(), where, until);
    auto made = boost::asio::co_spawn(loop, std::move(connecting), boost::asio::use_future);
    while (!loop.stopped()) {
        loop.run_for(telling_interval);
        if (!loop.stopped()) still_waiting();
    }
    return made.get();
}

/// A server that has refused us for a reason of its own would do it again.
bool may_pass_by_itself(const postgres_fault& fault, const dsn& where) {
    const std::string& state = fault.sqlstate();
    if (!state.empty()) return state.starts_with("53") || state.starts_with("57");
    // libpq itself refuses a standby where one that takes writes is wanted.
    const std::string wanted = where.value_of("target_session_attrs");
    if (!wanted.empty() && wanted != "any") return true;
    std::vector<const char*> names;
    std::vector<const char*> values;
    for (const auto& [name, value] : where.settings()) {
        names.push_back(name.c_str());
        values.push_back(value.c_str());
    }
    names.push_back(nullptr);
    values.push_back(nullptr);
    const auto state_of_server = PQpingParams(names.data(), values.data(), 0);
    return state_of_server != PQPING_OK && state_of_server != PQPING_NO_ATTEMPT;
}

} // namespace

void operator_session::clear::operator()(pg_result* raw) const noexcept {
    PQclear(raw);
}

operator_session::operator_session(
    const dsn& where, std::chrono::milliseconds patience, store_observer& observer
)
    : place_(where.place()) {
    trouble_report waiting(observer, telling_interval);
    const auto until = clock::now() + patience;
    const auto tell = [&](const error& told) {
        const auto left = std::chrono::ceil<std::chrono::seconds>(until - clock::now());
        waiting.raise(
            told, told.detail() + "; trying again for " + std::to_string(left.count()) + " s"
        );
    };
    const auto still_waiting = [&] { tell(refusal(errc::unavailable, "no response yet")); };
    auto pause = pause_least;
    std::chrono::seconds try_time = first_try;
    while (!raw_) {
        try {
            raw_ = connect_and_wait(where, clock::now() + try_time, still_waiting);
        } catch (const postgres_fault& fault) {
            const error told = refusal(errc::unavailable, fault.words());
            if (clock::now() + pause >= until || !may_pass_by_itself(fault, where)) throw told;
            tell(told);
        }
        if (raw_) break;
        std::this_thread::sleep_for(pause);
        pause = std::min(pause * 2, pause_most);
        try_time = later_tries;
    }
    waiting.clear();
    PQsetNoticeProcessor(
        raw_.get(),
        [](void* notice, const char* text) { *static_cast<std::string*>(notice) = text; },
        notice_.get()
    );
    user_ = value("SELECT current_user");
}

error operator_session::refusal(errc code, const std::string& words) const {
    return error(code, "the database at " + place_ + ": " + words);
}

error operator_session::refusal_of(const pg_result* failed) const {
    if (failed == nullptr) return refusal(errc::unavailable, fault_of(*raw_).words());
    const postgres_fault fault = fault_of(*failed);
    const std::string& state = fault.sqlstate();
    const bool is_permission = state == "42501";
    // What the schema's files make is there already: somebody else's, or half of ours.
    const bool is_taken =
        state == "42P06" || state == "42P07" || state == "42723" || state == "42703";
    if (is_taken)
        return refusal(
            errc::foreign,
            "a schema named streamld exists, but streamld did not create it (" + fault.words() + ")"
        );
    // The detail names the user's objects that prevent a migration.
    const char* const detail = PQresultErrorField(failed, PG_DIAG_MESSAGE_DETAIL);
    if (state == "2BP01" && detail != nullptr)
        return refusal(errc::foreign, fault.words() + ": " + detail);
    if (is_permission) return refusal(errc::foreign, fault.words() + " to the role " + user_);
    if (fault.which() == errc::foreign)
        return refusal(
            errc::foreign, "some or all of streamld's tables are missing (" + fault.words() + ")"
        );
    return refusal(fault.which(), fault.words());
}

operator_session::answer operator_session::checked(pg_result* raw) const {
    answer result(raw);
    const auto status = PQresultStatus(raw);
    if (status != PGRES_COMMAND_OK && status != PGRES_TUPLES_OK) throw refusal_of(raw);
    return result;
}

void operator_session::run(const std::string& sql) const {
    checked(PQexec(raw_.get(), sql.c_str()));
}

void operator_session::run_watched(
    const std::string& sql, const std::function<void(const std::string&)>& tick
) const {
    constexpr int tick_ms = 200;
    if (PQsendQuery(raw_.get(), sql.c_str()) == 0) throw refusal_of(nullptr);
    for (;;) {
        while (PQisBusy(raw_.get()) != 0) {
            tick(*notice_);
            pollfd socket{PQsocket(raw_.get()), POLLIN, 0};
            ::poll(&socket, 1, tick_ms);
            if (PQconsumeInput(raw_.get()) == 0) throw refusal_of(nullptr);
        }
        pg_result* const next = PQgetResult(raw_.get());
        if (next == nullptr) return tick(*notice_);
        checked(next);
    }
}

void operator_session::interrupt() const noexcept {
    ::shutdown(PQsocket(raw_.get()), SHUT_RDWR);
}

bool operator_session::is_pooled() const {
    return value("SELECT pg_backend_pid()") != std::to_string(PQbackendPID(raw_.get()));
}

std::string
operator_session::value(const std::string& sql, const std::vector<std::string>& parameters) const {
    const auto found = rows(sql, parameters);
    return found.empty() ? "" : found.front().at(0);
}

std::vector<std::vector<std::string>>
operator_session::rows(const std::string& sql, const std::vector<std::string>& parameters) const {
    std::vector<const char*> values;
    for (const std::string& each : parameters)
        values.push_back(each.c_str());
    const answer result = checked(PQexecParams(
        raw_.get(),
        sql.c_str(),
        static_cast<int>(values.size()),
        nullptr,
        values.data(),
        nullptr,
        nullptr,
        0
    ));
    std::vector<std::vector<std::string>> found;
    for (int row = 0; row < PQntuples(result.get()); ++row) {
        auto& fields = found.emplace_back();
        for (int column = 0; column < PQnfields(result.get()); ++column)
            fields.emplace_back(PQgetvalue(result.get(), row, column));
    }
    return found;
}

int operator_session::server_version() const noexcept {
    return PQserverVersion(raw_.get());
}

std::string operator_session::encoding() const {
    const char* name = PQparameterStatus(raw_.get(), "server_encoding");
    return name == nullptr ? "unknown" : name;
}

} // namespace streamld::store::postgres
