#include "store/postgres/libpq/pipeline.hpp"

#include <libpq-fe.h>

#include <numeric>
#include <poll.h>
#include <string_view>
#include <utility>

namespace streamld::store::postgres {

namespace {

namespace asio = boost::asio;

struct free_notification {
    void operator()(PGnotify* raw) const noexcept { PQfreemem(raw); }
};

constexpr const char* late_statement = "no response to a statement";
constexpr const char* late_commit =
    "no response to a write, which may be waiting for a lock or a standby";

/// COPY would wait for data that nobody has, and nothing but the end gets it out of that.
postgres_fault no_copy() {
    return {failure_cause::rejected, {}, "COPY is not supported"};
}

std::vector<Oid> parameter_types(const query& statement) {
    std::vector<Oid> types;
    for (const parameter& each : statement.parameters())
        types.push_back(static_cast<Oid>(each.type));
    return types;
}

} // namespace

// ---------------------------------------------------------------- libpq

pipeline::pipeline(asio::any_io_executor loop, raw_connection made)
    : backend_pid_(PQbackendPID(made.get())), server_version_(PQserverVersion(made.get())),
      raw_(std::move(made)), watch_(std::move(loop)) {
    PQsetNoticeReceiver(raw_.get(), on_notice, this);
    if (PQsetnonblocking(raw_.get(), 1) != 0 || PQenterPipelineMode(raw_.get()) != 1)
        throw fault_of(*raw_);
    watch_.watch(PQsocket(raw_.get()));
}

// An idle session's last words (57P01) come as a notice, and so does a commit that is durable on
// one server only. Its text may be in any language; the function that says it is always the same.
void pipeline::on_notice(void* self, const PGresult* notice) {
    auto& own = *static_cast<pipeline*>(self);
    const char* severity = PQresultErrorField(notice, PG_DIAG_SEVERITY_NONLOCALIZED);
    const std::string_view word = severity == nullptr ? "" : severity;
    if (!own.farewell_ && (word == "FATAL" || word == "PANIC"))
        own.farewell_.emplace(fault_of(*notice));
    if (word == "INFO") own.last_info_ = fault_of(*notice).database_message();
    const char* function = PQresultErrorField(notice, PG_DIAG_SOURCE_FUNCTION);
    if (function != nullptr && std::string_view(function) == "SyncRepWaitForLSN")
        own.is_unconfirmed_ = true;
}

void pipeline::send(const query& next) {
    std::vector<const char*> values;
    std::vector<int> lengths;
    std::vector<int> formats;
    for (const parameter& each : next.parameters()) {
        values.push_back(each.is_null ? nullptr : each.bytes.c_str());
        lengths.push_back(static_cast<int>(each.bytes.size()));
        formats.push_back(each.is_binary ? 1 : 0);
    }
    note_message(std::accumulate(lengths.begin(), lengths.end(), std::size_t{0}));
    const auto count = static_cast<int>(values.size());
    const int format = next.returns_text() ? 0 : 1;
    const auto prepared = prepared_names_.find(next.sql());
    if (next.may_prepare() && prepared != prepared_names_.end()) {
        const char* const name = prepared->second.c_str();
        return require_sent(PQsendQueryPrepared(
            raw_.get(), name, count, values.data(), lengths.data(), formats.data(), format
        ));
    }
    require_sent(PQsendQueryParams(
        raw_.get(),
        next.sql().c_str(),
        count,
        parameter_types(next).data(),
        values.data(),
        lengths.data(),
        formats.data(),
        format
    ));
}

void pipeline::send(const std::vector<query>& queries) {
    for (const query& next : queries)
        send(next);
    require_sent(PQpipelineSync(raw_.get()));
}

void pipeline::require_sent(int status) {
    if (status == 1) return;
    break_off(fault_of(*raw_));
    require_unbroken();
}

bool pipeline::should_prepare(const query& next) const {
    return is_preparing_ && next.may_prepare() && !prepared_names_.contains(next.sql());
}

asio::awaitable<void> pipeline::prepare(
    const query& next,
    const std::vector<query>& settings,
    deadline_t deadline,
    deadline_t keep_until
) {
    for (const query& setting : settings)
        send(setting);
    // Even in a session that an undetected pooler shares, a name stands for only one statement.
    const std::string name = "streamld_" + std::to_string(std::hash<std::string>()(next.sql()));
    const std::vector<Oid> types = parameter_types(next);
    require_sent(PQsendPrepare(
        raw_.get(), name.c_str(), next.sql().c_str(), static_cast<int>(types.size()), types.data()
    ));
    require_sent(PQpipelineSync(raw_.get()));
    answers got;
    co_await collect(got, deadline, keep_until);
    if (got.fault && got.fault->is_timeout()) throw postgres_fault(*got.fault);
    if (got.fault)
        stop_preparing();
    else
        prepared_names_.emplace(next.sql(), name);
}

void pipeline::stop_preparing() noexcept {
    is_preparing_ = false;
    prepared_names_.clear();
}

/// Reads what has come. False: the connection has ended.
bool pipeline::read() {
    const bool is_open = PQconsumeInput(raw_.get()) == 1;
    take_notifications();
    return is_open && !farewell_;
}

void pipeline::take_answers(answers& to) {
    // One null separates the answers; after two of them libpq has nothing more to say.
    int nulls = 0;
    while (!to.is_complete && !is_broken() && nulls < 2 && PQisBusy(raw_.get()) == 0) {
        PGresult* next = PQgetResult(raw_.get());
        nulls = next == nullptr ? nulls + 1 : 0;
        if (const int rows = PQntuples(next); rows > 0)
            note_message(PQresultMemorySize(next) / static_cast<std::size_t>(rows));
        if (next != nullptr)
            take(next, to);
        else if (PQpipelineStatus(raw_.get()) == PQ_PIPELINE_OFF) // The end of a script.
            to.is_complete = PQstatus(raw_.get()) == CONNECTION_OK;
    }
}

void pipeline::take(PGresult* raw, answers& to) {
    result owned(raw);
    switch (PQresultStatus(raw)) {
    case PGRES_TUPLES_OK:
    case PGRES_COMMAND_OK:
    case PGRES_EMPTY_QUERY:
        to.results.push_back(std::move(owned));
        break;
    case PGRES_PIPELINE_SYNC:
        to.is_complete = true;
        break;
    case PGRES_PIPELINE_ABORTED:
        break;
    case PGRES_FATAL_ERROR:
    case PGRES_BAD_RESPONSE:
        if (!to.fault) to.fault.emplace(fault_of(*raw));
        break;
    default:
        break_off(no_copy());
        break;
    }
}

void pipeline::take_notifications() {
    while (const auto raw = std::unique_ptr<PGnotify, free_notification>(PQnotifies(raw_.get()))) {
        notifications_.emplace_back(raw->extra);
    }
}

postgres_fault pipeline::end_of_connection() const {
    return farewell_ ? *farewell_ : fault_of(*raw_);
}

// ---------------------------------------------------------------- the state

void pipeline::break_off(postgres_fault why) noexcept {
    if (is_broken()) return;
    broken_by_.emplace(std::move(why));
    watch_.release();
    raw_.reset();
}

postgres_fault pipeline::lost(const std::string& words) {
    return {failure_cause::timeout, {}, words};
}

void pipeline::require_unbroken() const {
    if (is_broken()) throw postgres_fault(*broken_by_);
    if (is_overdue())
        throw lost(overdue_until_ == deadline_t::max() ? late_commit : late_statement);
}

bool pipeline::looks_alive() noexcept {
    // Each turn reads what lies there. A server's last words and the end behind them are two turns.
    constexpr int turns_max = 16;
    for (int turn = 0; turn < turns_max && !is_broken(); ++turn) {
        pollfd socket{PQsocket(raw_.get()), POLLIN, 0};
        if (::poll(&socket, 1, 0) == 0) return true;
        if (!read()) break_off(end_of_connection());
    }
    return !is_broken();
}

bool pipeline::may_close() const noexcept {
    if (is_broken() || overdue_until_ <= std::chrono::steady_clock::now()) return true;
    pollfd socket{PQsocket(raw_.get()), POLLIN, 0};
    return ::poll(&socket, 1, 0) != 0;
}

bool pipeline::is_in_transaction() const noexcept {
    return is_broken() || PQtransactionStatus(raw_.get()) != PQTRANS_IDLE;
}

bool pipeline::is_in_failed_transaction() const noexcept {
    return !is_broken() && PQtransactionStatus(raw_.get()) == PQTRANS_INERROR;
}

std::string pipeline::server_encoding() const {
    const char* name = PQparameterStatus(raw_.get(), "server_encoding");
    return name == nullptr ? "" : name;
}

// ---------------------------------------------------------------- waiting

// While it writes it reads too: a server that cannot get rid of its answers takes no more
// questions.
asio::awaitable<void> pipeline::collect(answers& to, deadline_t deadline, deadline_t keep_until) {
    for (;;) {
        // A failure to write shows up as one to read, behind what the server had to say.
        const bool is_flushed = PQflush(raw_.get()) != 1;
        // libpq reads while it writes and may have found the end: then no socket is left to wait
        // for.
        take_answers(to);
        require_unbroken();
        if (to.is_complete) co_return;
        if (PQstatus(raw_.get()) == CONNECTION_OK) {
            using interest = socket_watch::interest;
            const auto wanted = is_flushed ? interest::read : interest::both;
            const bool is_in_time = co_await watch_.wait(wanted, deadline);
            require_unbroken(); // By abort().
            // The server would wait forever for the rest of an incomplete request.
            if (!is_in_time && is_flushed && keep_until > deadline) {
                overdue_until_ = keep_until;
                watch_.release(); // An armed wait would keep the loop from ending.
            } else if (!is_in_time) {
                break_off(lost(late_statement));
            }
            require_unbroken();
        }
        const bool is_open = read();
        take_answers(to); // Also at the end: the server may have said why.
        require_unbroken();
        if (to.is_complete) co_return;
        if (!is_open) break_off(to.fault ? *to.fault : end_of_connection());
        require_unbroken();
    }
}

asio::awaitable<void> pipeline::run_script(std::string sql, deadline_t deadline) {
    require_unbroken();
    require_sent(PQexitPipelineMode(raw_.get()));
    require_sent(PQsendQuery(raw_.get(), sql.c_str()));
    answers got;
    co_await collect(got, deadline);
    require_sent(PQenterPipelineMode(raw_.get()));
    is_unconfirmed_ = false; // The next exchange must not take the warning for its own.
    if (got.fault) throw postgres_fault(*got.fault);
}

asio::awaitable<void> pipeline::recover(std::string statement, deadline_t deadline) {
    const std::vector<query> queries = pipeline_of(std::move(statement));
    answers ignored;
    try {
        send(queries);
        co_await collect(ignored, deadline);
    } catch (const postgres_fault&) {
        // The connection is broken now; the fault that is being recovered from says more.
    }
}

asio::awaitable<std::optional<std::string>> pipeline::next_notification(deadline_t until) {
    std::optional<std::string> next;
    for (;;) {
        require_unbroken();
        if (notifications_.empty() && !read()) break_off(end_of_connection());
        if (!notifications_.empty()) {
            next.emplace(std::move(notifications_.front()));
            notifications_.pop_front();
            co_return next;
        }
        require_unbroken();
        const bool is_in_time = co_await watch_.wait(socket_watch::interest::read, until);
        require_unbroken();
        if (!is_in_time) co_return next;
    }
}

} // namespace streamld::store::postgres
