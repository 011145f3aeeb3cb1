#include "store/postgres/libpq/blocking_connection.hpp"

#include "store/backend/incident_list.hpp"

#include <boost/asio/co_spawn.hpp>
#include <boost/asio/post.hpp>

#include <algorithm>
#include <thread>

namespace streamld::store::postgres {

namespace {

using namespace std::chrono_literals;
using clock = std::chrono::steady_clock;

constexpr std::chrono::seconds blocking_lock_wait_max{30};
constexpr std::chrono::seconds blocking_idle_max{60};

/// Runs the loop until `work` ends, and calls `tick` after each `interval`. This is not a template,
/// because each instantiation of co_spawn takes a second to compile.
void block_on(
    boost::asio::io_context& loop,
    boost::asio::awaitable<void> work,
    clock::duration interval = 1h,
    const std::function<void()>& tick = [] {}
) {
    std::exception_ptr fault;
    loop.restart();
    boost::asio::co_spawn(loop, std::move(work), [&](std::exception_ptr thrown) {
        fault = std::move(thrown);
        loop.stop();
    });
    for (loop.run_for(interval); !loop.stopped(); loop.run_for(interval))
        tick();
    if (fault) std::rethrow_exception(fault);
}

template <class T>
boost::asio::awaitable<void> assign_to(T& target, boost::asio::awaitable<T> work) {
    target = co_await std::move(work);
}

/// Restarts the server's timer for an idle transaction. The next statement reports a failure.
void keep_transaction_open(boost::asio::io_context& loop, connection& db) {
    if (!db.is_in_transaction()) return;
    try {
        block_on(loop, db.run_script(";", clock::now() + blocking_idle_max));
    } catch (const postgres_fault&) {
        db.abort();
    }
}

/// False if the server would refuse the next connection for the same reason.
bool is_worth_reconnecting(const postgres_fault& fault, const dsn& where) {
    const std::string& state = fault.sqlstate();
    if (!state.empty()) return state.starts_with("53") || state.starts_with("57");
    // libpq itself rejects a standby if the settings ask for a primary.
    const std::string wanted = where.value_of("target_session_attrs");
    return (!wanted.empty() && wanted != "any") || is_server_down(where);
}

} // namespace

blocking_connection::blocking_connection(const std::string& url, std::chrono::seconds silence_max)
    : where_(dsn::parse(url)), silence_max_(silence_max) {
    try {
        const auto until = clock::now() + 15s;
        block_on(*loop_, assign_to(raw_, connection::open(loop_->get_executor(), where_, until)));
    } catch (const postgres_fault& fault) {
        throw translate(fault);
    }
    if (silence_max_ > 0s) return;
    heartbeat_->start(blocking_idle_max / 6, [&loop = *loop_, &db = *raw_](const std::stop_token&) {
        keep_transaction_open(loop, db);
    });
}

blocking_connection::blocking_connection(
    dsn where, std::chrono::milliseconds timeout, store_observer& observer
)
    : where_(std::move(where)), is_setup_(true) {
    connect_with_retries(clock::now() + timeout, observer);
    user_ = ask("SELECT current_user").one<std::string>();
}

// This avoids connection::open(), whose first statement would time out in a busy pooler's queue.
void blocking_connection::connect_with_retries(deadline_t until, store_observer& observer) {
    constexpr auto report_interval = 5s;
    incident_list incidents(observer);
    const auto warn = [&](const error& reason) {
        const auto left = std::chrono::ceil<std::chrono::seconds>(until - clock::now()).count();
        const auto message = reason.detail() + "; trying again for " + std::to_string(left) + " s";
        incidents.job_failed({work_kind::startup}, reason, message);
    };
    raw_connection made;
    auto attempt_timeout = 3s; // The first attempt is short, so that a warning appears early.
    for (auto pause = 50ms; !made; pause = std::min(pause * 2, 500ms)) {
        try {
            auto attempt =
                connect(loop_->get_executor(), where_, clock::now() + attempt_timeout, nullptr);
            block_on(*loop_, assign_to(made, std::move(attempt)), report_interval, [&] {
                warn(refusal(errc::unavailable, "no response yet"));
            });
        } catch (const postgres_fault& fault) {
            const error reason = refusal(errc::unavailable, fault.database_message());
            if (clock::now() + pause >= until || !is_worth_reconnecting(fault, where_))
                throw error(reason);
            warn(reason);
            std::this_thread::sleep_for(pause);
            attempt_timeout = 10s;
        }
    }
    incidents.job_succeeded({work_kind::startup}, "the database accepts connections now");
    raw_ = std::make_unique<connection>(loop_->get_executor(), std::move(made));
}

std::vector<result> blocking_connection::ask(std::vector<query> queries) {
    const auto exclusive = heartbeat_->pause();
    try {
        std::vector<result> results;
        block_on(
            *loop_, assign_to(results, raw_->exchange(std::move(queries), deadline(), limits()))
        );
        return results;
    } catch (const postgres_fault& fault) {
        throw translate(fault);
    }
}

result blocking_connection::ask(query statement) {
    std::vector<query> queries = pipeline_of(std::move(statement));
    if (!is_setup_ || raw_->is_in_transaction()) return std::move(ask(std::move(queries)).at(0));
    // A start must outlast the locks of a migration. It waits in steps, so that the server still
    // ends the wait of a killed process.
    for (;;) {
        const auto started = clock::now();
        try {
            return std::move(ask(queries).at(0));
        } catch (const error& fault) {
            if (fault.which() != errc::busy || clock::now() - started < blocking_lock_wait_max)
                throw;
        }
    }
}

void blocking_connection::run_script(const std::string& sql, const std::function<void()>& tick) {
    const auto exclusive = heartbeat_->pause();
    try {
        tick();
        block_on(*loop_, raw_->run_script(sql, deadline()), 200ms, tick);
        tick();
    } catch (const postgres_fault& fault) {
        throw translate(fault);
    }
}

bool blocking_connection::has_open_transaction() const {
    const auto exclusive = heartbeat_->pause();
    return !raw_->is_broken() && !raw_->is_overdue() && raw_->is_in_transaction();
}

void blocking_connection::interrupt() {
    boost::asio::post(*loop_, [target = raw_.get()] { target->abort(); });
}

deadline_t blocking_connection::deadline() const noexcept {
    if (is_setup_) return deadline_t::max();
    return clock::now() + (silence_max_ > 0s ? silence_max_ : 24h);
}

time_limits blocking_connection::limits() const noexcept {
    return {
        .lock_wait = blocking_lock_wait_max,
        .statement = silence_max_,
        .idle = silence_max_ > 0s ? silence_max_ : blocking_idle_max};
}

error blocking_connection::refusal(errc code, const std::string& message) const {
    return error(code, "the database at " + where_.place() + ": " + message);
}

error blocking_connection::translate(const postgres_fault& fault) const {
    const std::string& state = fault.sqlstate();
    const std::string& message = fault.database_message();
    if (is_setup_) {
        // An object of the schema already exists, or a table has different columns.
        if (state == "42P06" || state == "42P07" || state == "42723" || state == "42703")
            return refusal(
                errc::foreign,
                "a schema named streamld exists, but streamld did not create it (" + message + ")"
            );
        // The detail names the user's objects that prevent a migration.
        if (state == "2BP01" && !fault.server_detail().empty())
            return refusal(errc::foreign, message + ": " + fault.server_detail());
        if (state == "42501") return refusal(errc::foreign, message + " to the role " + user_);
    }
    if (fault.which() != errc::foreign) return refusal(fault.which(), message);
    return refusal(errc::foreign, "some or all of streamld's tables are missing (" + message + ")");
}

} // namespace streamld::store::postgres
