#include "store/postgres/libpq/connection.hpp"

#include "store/postgres/libpq/pipeline.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store::postgres {

namespace {

namespace asio = boost::asio;

// From here on the server can look after a client while it runs a statement.
constexpr int first_with_client_checks = 140000;

// For the transaction under way, what the role has. Behind a pooler the session may have another
// client's, and what we acknowledge would not be durable.
constexpr const char* own_durability = "SET LOCAL synchronous_commit TO DEFAULT";
// Only a warning reveals that the wait for a synchronous standby was cancelled.
constexpr const char* own_warnings = "SET LOCAL client_min_messages TO warning";

// Behind a pooler, the session is shared, and its process differs from the one that the pooler has
// announced. The TCP settings end the session within 30 seconds if this machine vanishes.
constexpr const char* configure_own_session = R"(
SELECT set_config('client_min_messages', 'warning', false), set_config('tcp_user_timeout', '30s', false),
    set_config('tcp_keepalives_idle', '15', false), set_config('tcp_keepalives_interval', '5', false),
    set_config('tcp_keepalives_count', '3', false)
WHERE pg_backend_pid() = $1)";

/// The same transaction, writing as the role may by default: a pooler's session can have another
/// client's default_transaction_read_only. Its second answer is nobody's.
std::vector<query> as_role_may_write(std::vector<query> transaction) {
    transaction.front() = query(transaction.front().sql() + " READ WRITE");
    query own_default("SELECT set_config('transaction_read_only', reset_val, true) "
                      "FROM pg_settings WHERE name = 'default_transaction_read_only'");
    transaction.insert(transaction.begin() + 1, std::move(own_default));
    return transaction;
}

/// This happens if an undetected pooler has switched or reset the session.
bool lacks_prepared_statement(const answers& got, const std::vector<query>& queries) {
    return got.fault && got.fault->sqlstate() == "26000" &&
           std::ranges::any_of(queries, &query::may_prepare);
}

/// Closes the connection and throws unless each statement has a result, or one has failed.
void require_results(pipeline& from, const answers& got, std::size_t statements) {
    if (got.fault || got.results.size() == statements) return;
    from.break_off(unexpected_reply());
    from.require_unbroken();
}

} // namespace

connection::connection(asio::any_io_executor loop, raw_connection made)
    : pipeline_(std::make_unique<pipeline>(std::move(loop), std::move(made))) {}

connection::~connection() = default;

asio::awaitable<std::unique_ptr<connection>> connection::open(
    asio::any_io_executor loop, const dsn& where, deadline_t deadline, stalled_logins* stalled
) {
    raw_connection made = co_await connect(loop, where, deadline, stalled);
    auto opened = std::make_unique<connection>(loop, std::move(made));
    const std::string encoding = opened->pipeline_->server_encoding();
    if (!encoding.empty() && encoding != "UTF8")
        throw postgres_fault(
            error(errc::foreign, "the database's encoding is not UTF8"),
            "0A000",
            "the database's encoding is " + encoding + ", not UTF8"
        );
    query claim_session(configure_own_session, opened->backend_pid());
    try {
        const result own = co_await ask(*opened, std::move(claim_session), deadline);
        opened->may_share_session_ = own.rows() == 0;
        query check_client("SET client_connection_check_interval = '1s'");
        if (own.rows() > 0 && opened->server_version() >= first_with_client_checks)
            co_await ask(*opened, std::move(check_client), deadline);
    } catch (const postgres_fault&) {
        // A courtesy: a statement that nobody waits for any more ends by itself.
        if (opened->is_broken()) throw;
    }
    co_return opened;
}

asio::awaitable<std::vector<result>>
connection::exchange(std::vector<query> queries, deadline_t deadline) {
    time_limits limits = time_limits::until(deadline);
    if (!may_share_session_) {
        const std::chrono::milliseconds needed =
            std::chrono::ceil<std::chrono::seconds>(limits.statement);
        limits = time_limits::within(std::max(needed, session_limit_));
        limits.is_local = false;
    }
    return exchange(std::move(queries), deadline, limits);
}

std::vector<query>
connection::settings_for(bool is_begin, const std::optional<time_limits>& limits) const {
    std::vector<query> settings;
    const bool needs_limits = limits && (limits->is_local || limits->statement != session_limit_);
    if (needs_limits && !is_in_transaction())
        settings.push_back(limits->to_query(server_version()));
    if (is_begin && may_share_session_) {
        settings.emplace_back(own_durability);
        settings.emplace_back(own_warnings);
    }
    return settings;
}

asio::awaitable<std::vector<result>> connection::exchange(
    std::vector<query> queries,
    deadline_t deadline,
    std::optional<time_limits> limits,
    const char* recovery
) {
    pipeline_->require_unbroken();
    if (std::chrono::steady_clock::now() >= deadline)
        throw postgres_fault(
            error(errc::busy, "the deadline passed before the statement was sent"),
            "57014",
            "not sent"
        );
    answers got;
    const bool is_commit = !queries.empty() && queries.back().sql() == "COMMIT";
    const bool is_begin = !queries.empty() && queries.front().sql().starts_with("BEGIN");
    const std::vector<query> settings = settings_for(is_begin, limits);
    const auto remove_settings = [&](auto& list) {
        const auto first = list.begin() + (is_begin ? 1 : 0);
        list.erase(first, first + std::ssize(settings));
    };
    queries.insert(queries.begin() + (is_begin ? 1 : 0), settings.begin(), settings.end());
    // A statement that has started just before the deadline can still use its whole limit.
    const deadline_t statements_end = limits && deadline < deadline_t::max() - limits->statement
                                          ? deadline + limits->statement
                                          : deadline;
    const deadline_t keep_until = is_commit ? deadline_t::max() : statements_end;
    if (is_begin && is_commit && std::ranges::any_of(queries, &query::may_prepare)) {
        queries.front().allow_prepare();
        queries.back().allow_prepare();
    }
    for (const query& next : queries)
        if (!may_share_session_ && pipeline_->should_prepare(next))
            co_await pipeline_->prepare(next, settings, deadline, statements_end);
    pipeline_->send(queries);
    co_await pipeline_->collect(got, deadline, keep_until);
    require_results(*pipeline_, got, queries.size());
    if (!may_share_session_ && lacks_prepared_statement(got, queries)) {
        may_share_session_ = true;
        pipeline_->stop_preparing();
        if (pipeline_->is_in_failed_transaction())
            co_await pipeline_->recover("ROLLBACK", deadline);
        remove_settings(queries);
        if (limits) limits->is_local = true;
        std::vector<result> retried =
            co_await exchange(std::move(queries), deadline, limits, recovery);
        co_return retried;
    }
    const bool is_read_only = got.fault && got.fault->is_read_only();
    if (is_read_only && is_commit && is_begin) {
        co_await pipeline_->recover("ROLLBACK", deadline);
        pipeline_->require_unbroken();
        answers again;
        queries = as_role_may_write(std::move(queries));
        pipeline_->send(queries);
        co_await pipeline_->collect(again, deadline, keep_until);
        require_results(*pipeline_, again, queries.size());
        // A standby refuses already the beginning.
        const bool is_standby = again.fault && again.results.empty();
        if (!is_standby) got = std::move(again);
        if (!got.fault) got.results.erase(got.results.begin() + 1);
    }
    if (!got.fault) remove_settings(got.results);
    // A rollback also reverts the settings of the session.
    const bool has_committed = !got.fault && !is_in_transaction();
    if (has_committed && !settings.empty() && limits && !limits->is_local)
        session_limit_ = limits->statement;
    if (pipeline_->take_unconfirmed() && !got.fault) got.fault.emplace(unconfirmed_commit());
    if (!got.fault) co_return std::move(got.results);
    if (got.fault->ends_connection()) {
        pipeline_->break_off(*got.fault);
    } else if (pipeline_->is_in_failed_transaction() && recovery != nullptr) {
        co_await pipeline_->recover(recovery, deadline);
    }
    throw postgres_fault(*got.fault);
}

asio::awaitable<std::optional<std::string>> connection::next_notification(deadline_t until) {
    return pipeline_->next_notification(until);
}

asio::awaitable<void> connection::run_script(std::string sql, deadline_t deadline) {
    return pipeline_->run_script(std::move(sql), deadline);
}

const std::string& connection::last_info() const noexcept {
    return pipeline_->last_info();
}

bool connection::is_broken() const noexcept {
    return pipeline_->is_broken();
}

bool connection::is_alive() noexcept {
    return pipeline_->looks_alive();
}

bool connection::is_overdue() const noexcept {
    return pipeline_->is_overdue();
}

bool connection::may_close() const noexcept {
    return pipeline_->may_close();
}

bool connection::has_large_buffers() const noexcept {
    return pipeline_->has_large_buffers();
}

bool connection::is_in_transaction() const noexcept {
    return pipeline_->is_in_transaction();
}

int connection::backend_pid() const noexcept {
    return pipeline_->backend_pid();
}

int connection::server_version() const noexcept {
    return pipeline_->server_version();
}

void connection::abort() noexcept {
    pipeline_->break_off(pipeline::lost("the connection was abandoned during a statement"));
}

asio::awaitable<result> ask(connection& db, query what, deadline_t deadline) {
    std::vector<result> results = co_await db.exchange(pipeline_of(std::move(what)), deadline);
    co_return std::move(results.at(0));
}

} // namespace streamld::store::postgres
