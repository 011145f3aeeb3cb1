#include "store/postgres/libpq/pool.hpp"

#include <algorithm>
#include <tuple>
#include <utility>

namespace streamld::store::postgres {

namespace {

namespace asio = boost::asio;
using clock = std::chrono::steady_clock;
using std::chrono::milliseconds;

constexpr std::size_t reserved_connections_max = 4;
constexpr std::size_t idle_connections_min = 2; // The server may be full when they are needed.

constexpr milliseconds renewal_pause_min{500};
constexpr milliseconds renewal_pause_max{8000};

// How often a waiter checks whether an overdue connection is answered, or a login may start.
constexpr milliseconds recheck_interval{100};

// If the server does not answer logins, it counts as down once its connections are silent this
// long.
constexpr milliseconds silence_max{1500};

/// The others must not wait for the poller, because they are the poller or coordinate with it.
bool needs_admission(workload kind) noexcept {
    return kind != workload::watch && kind < workload::probe;
}

} // namespace

lease& lease::operator=(lease&& other) noexcept {
    if (this == &other) return *this;
    give_back();
    owner_ = std::move(other.owner_);
    entry_ = std::move(other.entry_);
    return *this;
}

void lease::give_back() noexcept {
    const auto owner = std::exchange(owner_, nullptr);
    entry returned = std::exchange(entry_, {});
    if (owner && *owner != nullptr) (*owner)->take_back(std::move(returned));
}

/// Keeps a waiter in its queue for as long as its coroutine exists.
class pool::queue_place {
public:
    queue_place(std::shared_ptr<std::list<waiter>> queue, const asio::any_io_executor& loop)
        : queue_(std::move(queue)), own_(queue_->emplace(queue_->end(), loop)) {}

    queue_place(const queue_place&) = delete;
    queue_place& operator=(const queue_place&) = delete;

    ~queue_place() {
        const lease unused = std::move(own_->granted); // Its return searches the queue.
        queue_->erase(own_);
    }

    [[nodiscard]] waiter& operator*() const noexcept { return *own_; }

    [[nodiscard]] waiter* operator->() const noexcept { return &*own_; }

private:
    std::shared_ptr<std::list<waiter>> queue_;
    std::list<waiter>::iterator own_;
};

pool::pool(asio::any_io_executor loop, const dsn& where, pool_limits limits)
    : loop_(std::move(loop)), logins_(loop_, where), limits_(limits) {}

pool::~pool() {
    *self_ = nullptr;
}

asio::awaitable<lease> pool::acquire(workload kind, deadline_t deadline) {
    close_expired();
    lease granted = state_of(kind).queue->empty() ? try_grant(kind) : lease();
    if (!granted) granted = co_await wait_for_grant(kind, deadline);
    if (admit_ && needs_admission(kind)) {
        // The admission can wait for the poller, which must not wait for this connection in turn.
        set_working(granted.entry_, false);
        co_await admit_(kind, deadline, granted.entry_.is_new);
        granted.entry_.is_new = false;
        set_working(granted.entry_, true);
    }
    co_return granted;
}

// ---------------------------------------------------------------- scheduling

pool::workload_state& pool::state_of(workload kind) noexcept {
    return workloads_[static_cast<std::size_t>(kind)];
}

/// The fixed limits leave room for an overdue connection, so that the work can reach a new primary.
std::size_t pool::limit_of(workload kind) const noexcept {
    switch (kind) {
    case workload::live:
    case workload::service:
    case workload::history:
    case workload::write:
        return limits_.workload_max;
    case workload::publish:
        return 2;
    case workload::journal:
    case workload::probe:
    case workload::upkeep:
        return 3;
    case workload::held_publish:
    case workload::watch:
        break;
    }
    return 5;
}

/// Whether a workload that has `own` of `all` connections may have another one.
bool pool::is_within_limits(workload kind, std::size_t own, std::size_t all) const noexcept {
    const std::size_t reserved =
        own == 0 ? 0 : std::min(limits_.connections_max / 4, reserved_connections_max);
    return own < limit_of(kind) && all + reserved < limits_.connections_max;
}

/// The last idle connection stays available for other work, because a login can be slow.
bool pool::may_take_idle(workload kind) noexcept {
    if (idle_.size() != 1) return !idle_.empty();
    const bool is_full = in_use_ + 1 >= limits_.connections_max;
    if (is_write(kind)) return reading_ > 0 || (in_use_ == 0 && (is_full || logins_.are_failing()));
    if (kind != workload::history) return true;
    return state_of(kind).in_use == 0 || is_full || logins_.are_refused();
}

/// The lease is empty if the workload must wait.
lease pool::try_grant(workload kind) noexcept {
    workload_state& state = state_of(kind);
    lease granted;
    if (is_within_limits(kind, state.in_use, in_use_)) granted.entry_ = take_idle(kind);
    if (!granted.entry_.db) return granted;
    granted.owner_ = self_;
    granted.entry_.kind = kind;
    if (reading_ + writing_ == 0) silent_since_ = clock::now();
    set_working(granted.entry_, true);
    state.last_turn = ++turns_;
    ++state.in_use;
    ++in_use_;
    open_ = limits_.connections_max - room();
    return granted;
}

/// Prefers a session that has the workload's statements and time limits. Among those, it takes the
/// one that was returned last, so that the others can expire.
pool::entry pool::take_idle(workload kind) noexcept {
    const auto has_same_limits = [kind](const entry& idle) {
        return (idle.kind == workload::upkeep) == (kind == workload::upkeep);
    };
    const auto fitness = [&](const entry& idle) {
        return std::tuple(has_same_limits(idle), idle.kind == kind, idle.returned_at);
    };
    while (may_take_idle(kind)) {
        const auto best = std::ranges::max_element(idle_, {}, fitness);
        entry taken = std::move(*best);
        idle_.erase(best);
        if (!has_same_limits(taken)) taken.db->forget_session_limits();
        if (taken.db->is_alive()) return taken;
        report_outage_();
    }
    return {};
}

asio::awaitable<lease> pool::wait_for_grant(workload kind, deadline_t deadline) {
    const queue_place own(state_of(kind).queue, loop_);
    auto now = clock::now();
    own->deadline = deadline;
    own->wait_until = deadline > now ? deadline - (deadline - now) / 10 : deadline;
    for (; !own->granted; now = clock::now()) {
        close_expired();
        grant_to_waiters();
        if (own->granted) break;
        deadline_t wake_at = now + recheck_interval;
        if (!own->is_logging_in()) {
            throw_if_down(*own, kind);
            if (now >= own->wait_until)
                throw error(errc::busy, "no database connection became available in time");
            wake_at = std::min(wake_at, own->wait_until);
        }
        co_await own->wakeup.wait(wake_at);
    }
    co_return std::move(own->granted);
}

/// Each grant goes to the workload whose last one is the oldest, among those that can start.
void pool::grant_to_waiters() noexcept {
    std::array<bool, workloads> must_wait{};
    for (;;) {
        waiter* next = nullptr;
        std::size_t chosen = 0;
        for (std::size_t kind = 0; kind < workloads; ++kind) {
            const workload_state& state = workloads_[kind];
            if (must_wait[kind] || (next && state.last_turn >= workloads_[chosen].last_turn))
                continue;
            const auto first =
                std::ranges::find_if(*state.queue, [](const waiter& one) { return !one.granted; });
            if (first == state.queue->end()) continue;
            next = &*first;
            chosen = kind;
        }
        if (next == nullptr) break;
        next->granted = try_grant(static_cast<workload>(chosen));
        if (next->granted)
            next->wakeup.notify();
        else
            must_wait[chosen] = true;
    }
    for (std::size_t kind = 0; kind < workloads; ++kind)
        if (must_wait[kind]) start_logins(static_cast<workload>(kind));
    open_ = limits_.connections_max - room();
}

void pool::set_working(entry& leased, bool is_working) noexcept {
    if (std::exchange(leased.is_working, is_working) == is_working) return;
    std::size_t& count = is_write(leased.kind) ? writing_ : reading_;
    count = is_working ? count + 1 : count - 1;
}

void pool::take_back(entry returned) noexcept {
    const workload kind = returned.kind;
    set_working(returned, false);
    returned.returned_at = clock::now();
    if (returned.db->is_overdue()) {
        overdue_.push_back(std::move(returned));
        return;
    }
    if (!returned.db->is_broken()) silent_since_ = returned.returned_at;
    if (returned.db->has_large_buffers() && !returned.large_buffers_permit) {
        if (large_buffers_permit_.expired())
            large_buffers_permit_ = returned.large_buffers_permit = std::make_shared<bool>();
        else
            returned.db.reset();
    }
    if (returned.db && returned.generation == generation_ && !returned.db->is_in_transaction())
        idle_.push_back(std::move(returned));
    release(kind);
    grant_to_waiters();
}

void pool::release(workload kind) noexcept {
    --state_of(kind).in_use;
    --in_use_;
}

// ---------------------------------------------------------------- closing and opening

/// The engine acquires a connection at least once per second, so this needs no timer.
void pool::close_expired() noexcept {
    while (idle_.size() > idle_connections_min &&
           idle_.front().returned_at + limits_.idle_max <= clock::now())
        idle_.erase(idle_.begin());
    close_overdue(deadline_t::min());
}

void pool::close_overdue(deadline_t time) noexcept {
    const auto closed = std::erase_if(overdue_, [&](const entry& each) {
        const bool has_ended = each.returned_at < time || each.db->may_close();
        if (has_ended) release(each.kind);
        return has_ended;
    });
    if (closed > 0) grant_to_waiters();
}

void pool::renew_after(const postgres_fault& fault) noexcept {
    if (fault.is_read_only()) {
        const auto now = clock::now();
        if (now < next_renewal_) return;
        if (now > next_renewal_ + renewal_pause_max) renewal_pause_ = {};
        renewal_pause_ = std::clamp(renewal_pause_ * 2, renewal_pause_min, renewal_pause_max);
        next_renewal_ = now + renewal_pause_;
    } else if (!fault.ends_connection()) {
        return;
    }
    ++generation_;
    idle_.clear();
    grant_to_waiters();
}

std::size_t pool::room() const noexcept {
    return limits_.connections_max - in_use_ - idle_.size() - logins_.running();
}

bool pool::may_log_in(workload kind) noexcept {
    const workload_state& state = state_of(kind);
    return room() > 0 &&
           is_within_limits(kind, state.in_use + state.logging_in, in_use_ + logins_.running());
}

/// A workload has at most as many logins as waiters. Each login has the deadline of its waiter.
void pool::start_logins(workload kind) noexcept {
    workload_state& state = state_of(kind);
    std::size_t waiting = 0;
    for (waiter& next : *state.queue) {
        if (next.granted || ++waiting <= state.logging_in || next.is_logging_in()) continue;
        if (!may_log_in(kind) || logins_.must_wait() || logins_.obstacle(room())) return;
        if (clock::now() >= next.wait_until) continue;
        ++state.logging_in;
        next.attempt =
            logins_.start(next.deadline, [this, kind, generation = generation_](login& ended) {
                end_login(ended, kind, generation);
            });
    }
}

void pool::end_login(login& ended, workload kind, std::uint64_t generation) {
    --state_of(kind).logging_in;
    if (auto opened = std::move(ended.db); opened && generation == generation_)
        idle_.push_back({std::move(opened), kind, generation, clock::now()});
    if (ended.starts_pause && (ended.fault->ends_connection() || !has_connection()))
        report_outage_();
    grant_to_waiters();
    for (waiter& each : *state_of(kind).queue)
        each.wakeup.notify();
}

bool pool::has_connection() const noexcept {
    return reading_ + writing_ + idle_.size() > 0;
}

/// Throws the reason why the waiter cannot log in, unless an open connection can still serve it.
void pool::throw_if_down(const waiter& own, workload kind) {
    std::optional<postgres_fault> fault;
    if (may_log_in(kind)) fault = logins_.obstacle(room());
    // A later success outdates the fault of a waiter that still has time.
    if (!fault && own.attempt && (logins_.are_failing() || clock::now() >= own.deadline))
        fault = own.attempt->fault;
    if (!fault) return;
    const bool is_silent = fault->sqlstate().empty() && clock::now() >= silent_since_ + silence_max;
    if (is_silent || !has_connection()) throw postgres_fault(*fault);
}

} // namespace streamld::store::postgres
