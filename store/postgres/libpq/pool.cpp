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

// How long connecting is not tried again after it has failed.
constexpr milliseconds connect_pause_min{100};
constexpr milliseconds connect_pause_max{500}; // Adds to the duration of a failover.
constexpr milliseconds full_server_pause_max{2000};

constexpr milliseconds renewal_pause_min{500};
constexpr milliseconds renewal_pause_max{8000};

// How often a waiter checks whether an overdue connection is answered, or a full server has room.
constexpr milliseconds recheck_interval{100};

// An attempt to connect that times out sooner than this says nothing about the database.
constexpr milliseconds significant_timeout{1000};

/// The others must not wait for the watcher, because they are the watcher or coordinate with it.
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

    [[nodiscard]] waiter* operator->() const noexcept { return &*own_; }

private:
    std::shared_ptr<std::list<waiter>> queue_;
    std::list<waiter>::iterator own_;
};

pool::pool(asio::any_io_executor loop, const dsn& where, pool_limits limits)
    : loop_(std::move(loop)), where_(where), limits_(limits) {}

pool::~pool() {
    *self_ = nullptr;
}

asio::awaitable<lease> pool::acquire(workload kind, deadline_t deadline) {
    const auto now = clock::now();
    const deadline_t wait_until = deadline > now ? deadline - (deadline - now) / 10 : deadline;
    close_expired();
    for (;;) {
        lease granted = state_of(kind).queue->empty() ? try_grant(kind) : lease();
        if (!granted) granted = co_await wait_for_grant(kind, wait_until);
        entry& own = granted.entry_;
        const bool must_open = !own.db;
        try {
            if (must_open) own.db = co_await open(deadline);
        } catch (const postgres_fault& fault) {
            if (!fault.is_full_server() || !must_share()) throw;
            continue;
        }
        if (admit_ && needs_admission(kind)) {
            co_await admit_(kind, deadline, own.is_new);
            own.is_new = false;
        }
        if (must_open && is_write(kind) && !leaves_reader(idle_.size(), in_use_ - 1)) continue;
        own.is_working = true;
        ++(is_write(kind) ? writing_ : reading_);
        co_return granted;
    }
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

/// True while the server refuses more connections, and the pool has one that will become free.
bool pool::must_share() const noexcept {
    return connect_fault_ && connect_fault_->is_full_server() && clock::now() < next_connect_ &&
           reading_ + writing_ + idle_.size() > 0;
}

bool pool::may_open() const noexcept {
    return in_use_ + idle_.size() < limits_.connections_max && !must_share();
}

/// Whether a write may have a connection, given the numbers of the other connections.
bool pool::leaves_reader(std::size_t idle, std::size_t in_use) const noexcept {
    return idle + reading_ > 0 || (in_use == 0 && !may_open());
}

/// The lease is empty if the workload must wait. It has no connection if the caller must open one.
lease pool::try_grant(workload kind) noexcept {
    workload_state& state = state_of(kind);
    const std::size_t reserved =
        state.in_use == 0 ? 0 : std::min(limits_.connections_max / 4, reserved_connections_max);
    lease granted;
    if (state.in_use >= limit_of(kind) || in_use_ + reserved >= limits_.connections_max)
        return granted;
    granted.entry_ = take_idle(kind);
    if (!granted.entry_.db && !may_open()) return granted;
    granted.owner_ = self_;
    granted.entry_.kind = kind;
    granted.entry_.generation = generation_;
    state.last_turn = ++turns_;
    ++state.in_use;
    open_ = ++in_use_ + idle_.size();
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
    while (!idle_.empty() && (!is_write(kind) || leaves_reader(idle_.size() - 1, in_use_))) {
        const auto best = std::ranges::max_element(idle_, {}, fitness);
        entry taken = std::move(*best);
        idle_.erase(best);
        if (!has_same_limits(taken)) taken.db->forget_session_limits();
        if (taken.db->is_alive()) return taken;
        report_outage_();
    }
    return {};
}

asio::awaitable<lease> pool::wait_for_grant(workload kind, deadline_t until) {
    const queue_place own(state_of(kind).queue, loop_);
    while (!own->granted) {
        if (clock::now() >= until)
            throw error(errc::busy, "no database connection became available in time");
        const bool must_recheck = !overdue_.empty() || connect_fault_.has_value();
        const auto wake_at = must_recheck ? clock::now() + recheck_interval : until;
        close_expired();
        grant_to_waiters();
        if (!own->granted) co_await own->wakeup.wait(std::min(until, wake_at));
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
    open_ = in_use_ + idle_.size();
}

void pool::take_back(entry returned) noexcept {
    const workload kind = returned.kind;
    if (std::exchange(returned.is_working, false)) --(is_write(kind) ? writing_ : reading_);
    returned.returned_at = clock::now();
    if (returned.db && returned.db->is_overdue()) {
        overdue_.push_back(std::move(returned));
        return;
    }
    if (returned.db && returned.db->has_large_buffers() && !returned.large_buffers_permit) {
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

asio::awaitable<std::unique_ptr<connection>> pool::open(deadline_t deadline) {
    const auto began = clock::now();
    if (connect_fault_ && began < next_connect_) throw postgres_fault(*connect_fault_);
    if (in_use_ + idle_.size() + stalled_.count() > limits_.connections_max) throw stalled_login();
    std::unique_ptr<connection> opened;
    try {
        opened = co_await connection::open(loop_, where_, deadline, &stalled_);
    } catch (const postgres_fault& fault) {
        const bool is_timeout = clock::now() >= deadline;
        if (!is_timeout || (deadline - began >= significant_timeout && connected_at_ < began))
            note_failure(fault);
        throw;
    }
    stalled_.clear(); // Their connections were lost, or they are about to finish.
    connect_fault_.reset();
    connect_pause_ = {};
    connected_at_ = clock::now();
    co_return opened;
}

void pool::note_failure(const postgres_fault& fault) noexcept {
    const auto now = clock::now();
    // Attempts that began together fail together, and count once.
    if (connect_fault_ && now < next_connect_) return;
    const milliseconds longest = fault.is_full_server() ? full_server_pause_max : connect_pause_max;
    connect_pause_ = std::clamp(connect_pause_ * 2, connect_pause_min, longest);
    next_connect_ = now + connect_pause_;
    connect_fault_.emplace(fault);
    if (!fault.is_full_server()) report_outage_();
}

} // namespace streamld::store::postgres
