#include "store/postgres/libpq/connector.hpp"

#include "store/postgres/libpq/fault.hpp"
#include "store/postgres/libpq/resolver.hpp"
#include "store/postgres/libpq/socket_watch.hpp"

#include <libpq-fe.h>

#include <algorithm>
#include <charconv>
#include <memory>
#include <new>
#include <optional>
#include <poll.h>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::store::postgres {

namespace {

namespace asio = boost::asio;
using clock = std::chrono::steady_clock;

// libpq's own fallback prints to stderr.
void ignore_notice(void*, const PGresult*) {}

/// dsn cannot see the settings of a service file; see dsn::resolve_system_roots().
void refuse_unresolved_system_roots(PGconn* made) {
    if (PQlibVersion() >= 160000) return;
    const std::unique_ptr<PQconninfoOption, decltype(&PQconninfoFree)> options(
        PQconninfo(made), &PQconninfoFree
    );
    for (const auto* each = options.get(); each != nullptr && each->keyword != nullptr; ++each)
        if (std::string_view(each->keyword) == "sslrootcert" && each->val != nullptr &&
            std::string_view(each->val) == "system")
            throw error(
                errc::foreign,
                "sslrootcert=system in a service file requires libpq 16; set it in the URL instead"
            );
}

raw_connection start(const dsn& where, const dsn::host& to) {
    std::vector<const char*> names;
    std::vector<const char*> values;
    const auto add = [&](const char* name, const std::string& value) {
        if (value.empty()) return;
        names.push_back(name);
        values.push_back(value.c_str());
    };
    add("host", to.name);
    add("hostaddr", to.address);
    add("port", to.port);
    for (const auto& [name, value] : where.settings())
        if (name != "host" && name != "hostaddr" && name != "port") add(name.c_str(), value);
    names.push_back(nullptr);
    values.push_back(nullptr);
    raw_connection made(PQconnectStartParams(names.data(), values.data(), 0));
    if (!made) throw std::bad_alloc();
    refuse_unresolved_system_roots(made.get());
    PQsetNoticeReceiver(made.get(), ignore_notice, nullptr);
    PQsetErrorVerbosity(made.get(), PQERRORS_VERBOSE); // For fault_of_connecting().
    return made;
}

std::string shown(const dsn::host& to) {
    const std::string& name = to.name.empty() ? to.address : to.name;
    std::string text = '"' + name + '"';
    if (!to.address.empty() && to.address != name) text += " (" + to.address + ')';
    return text + (to.port.empty() ? "" : ", port " + to.port);
}

postgres_fault no_answer(const dsn::host& to) {
    return {failure_cause::unreachable, {}, "no response in time from the server at " + shown(to)};
}

asio::awaitable<raw_connection> connect_to(
    asio::any_io_executor loop,
    const dsn& where,
    dsn::host to,
    deadline_t until,
    stalled_logins* stalled
) {
    raw_connection made = start(where, to);
    if (PQstatus(made.get()) == CONNECTION_BAD)
        throw fault_of_connecting(PQerrorMessage(made.get()));
    socket_watch watch(loop);
    auto wanted = socket_watch::interest::write;
    // Over TCP, only a response shows that the server has started a process.
    bool has_session = to.address.empty() && (to.name.empty() || to.name.find_first_of("/@") == 0);
    for (;;) {
        watch.watch(PQsocket(made.get()));
        const bool is_in_time = co_await watch.wait(wanted, until);
        // PQconnectPoll may close the socket and open another one with the same number.
        watch.release();
        const bool is_reading = wanted == socket_watch::interest::read;
        if (!is_in_time && has_session && is_reading && stalled != nullptr) {
            stalled->add(std::move(made));
            throw stalled_login();
        }
        if (!is_in_time) throw no_answer(to);
        has_session |= is_reading;
        switch (PQconnectPoll(made.get())) {
        case PGRES_POLLING_OK:
            co_return made;
        case PGRES_POLLING_FAILED:
            throw fault_of_connecting(PQerrorMessage(made.get()));
        case PGRES_POLLING_WRITING:
            wanted = socket_watch::interest::write;
            break;
        default:
            wanted = socket_watch::interest::read;
            break;
        }
    }
}

/// An equal share of what is left, for the first of `candidates`.
deadline_t share_of(deadline_t deadline, std::size_t candidates) {
    const auto now = clock::now();
    if (candidates <= 1 || deadline <= now) return deadline;
    return now + (deadline - now) / static_cast<int>(candidates);
}

/// connect_timeout is for each address, as in libpq.
deadline_t capped(deadline_t until, const dsn& where) {
    const std::string text = where.value_of("connect_timeout");
    int seconds = 0;
    std::from_chars(text.data(), text.data() + text.size(), seconds);
    if (seconds <= 0) return until;
    return std::min(until, deadline_t(clock::now() + std::chrono::seconds(seconds)));
}

} // namespace

void finish_connection::operator()(pg_conn* raw) const noexcept {
    PQfinish(raw);
}

std::size_t stalled_logins::count() noexcept {
    std::erase_if(attempts_, [](const raw_connection& attempt) {
        pollfd socket{PQsocket(attempt.get()), POLLIN, 0};
        return ::poll(&socket, 1, 0) != 0;
    });
    return attempts_.size();
}

asio::awaitable<raw_connection> connect(
    asio::any_io_executor loop, const dsn& where, deadline_t deadline, stalled_logins* stalled
) {
    const std::vector<dsn::host> hosts = where.hosts();
    std::optional<postgres_fault> reported;
    // A standby's "session is read-only" has no SQLSTATE, and must not hide why the primary
    // refused.
    const auto note = [&reported](const postgres_fault& fault) {
        if (!reported || reported->sqlstate().empty()) reported.emplace(fault);
    };
    const std::size_t first = where.first_host();
    for (std::size_t tried = 0; tried < hosts.size(); ++tried) {
        const std::size_t host = (first + tried) % hosts.size();
        const deadline_t hosts_end = share_of(deadline, hosts.size() - tried);
        std::vector<dsn::host> addresses;
        try {
            addresses = co_await resolve(loop, hosts[host], hosts_end);
        } catch (const postgres_fault& fault) {
            note(fault);
        }
        for (std::size_t i = 0; i < addresses.size(); ++i) {
            const deadline_t until = capped(share_of(hosts_end, addresses.size() - i), where);
            try {
                raw_connection made =
                    co_await connect_to(loop, where, addresses[i], until, stalled);
                where.note_connected(host);
                co_return made;
            } catch (const postgres_fault& fault) {
                note(fault);
                // The other addresses lead to the same server.
                if (fault.cause() == failure_cause::login_stalled) break;
            }
        }
    }
    throw *reported;
}

bool is_server_down(const dsn& where) {
    std::vector<const char*> names;
    std::vector<const char*> values;
    for (const auto& [name, value] : where.settings()) {
        names.push_back(name.c_str());
        values.push_back(value.c_str());
    }
    names.push_back(nullptr);
    values.push_back(nullptr);
    const auto status = PQpingParams(names.data(), values.data(), 0);
    return status == PQPING_REJECT || status == PQPING_NO_RESPONSE;
}

} // namespace streamld::store::postgres
