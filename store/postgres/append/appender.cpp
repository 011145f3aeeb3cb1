#include "store/postgres/append/appender.hpp"

#include "store/common/refusals.hpp"

#include <algorithm>
#include <limits>

namespace streamld::store::postgres {

namespace {

using clock = std::chrono::steady_clock;

constexpr std::size_t not_now = std::numeric_limits<std::size_t>::max();
constexpr std::chrono::milliseconds expiry_interval{20};
constexpr std::chrono::milliseconds connect_patience{2000};
constexpr std::chrono::milliseconds reconnect_pause{50};

} // namespace

appender::appender(
    engine_loop& loop,
    pool& connections,
    const open_options& options,
    incident_list& incidents,
    commit_hooks hooks
)
    : loop_(loop), options_(options), pool_(connections), commit_(incidents, std::move(hooks)),
      changed_(loop.executor()), expiring_(loop.executor()),
      held_(loop, connections, incidents, commit_, options_) {}

void appender::start() {
    loop_.spawn(serve_groups());
    loop_.spawn(expire());
    held_.start();
}

// ---------------------------------------------------------------- the door

boost::asio::awaitable<append_outcome>
appender::append(checked_append publish, deadline_t deadline) {
    auto next = std::make_unique<pending_append>(std::move(publish), deadline, counts_);
    auto start = [this, next = std::move(next)](completion<append_outcome> done) mutable {
        next->done = std::move(done);
        push(std::move(next));
    };
    return await_completion<append_outcome>(std::move(start));
}

// The publish itself is in the counts already.
bool appender::is_full(std::size_t bytes) const noexcept {
    const std::size_t all_bytes = counts_.bytes.load(std::memory_order_relaxed);
    return counts_.publishes.load(std::memory_order_relaxed) > options_.waiting_appends_max ||
           (all_bytes > options_.waiting_bytes_max && all_bytes > bytes);
}

void appender::push(pending_ptr next) {
    std::optional<error> refusal;
    bool must_wake = false;
    {
        const std::lock_guard lock(mutex_);
        if (is_refusing_) {
            refusal.emplace(errc::closed);
        } else if (is_full(next->share.bytes())) {
            refusal.emplace(too_many_waiting());
        } else {
            inbox_.push_back(std::move(next));
            must_wake = inbox_.size() >= awaited_ && !std::exchange(is_wake_posted_, true);
        }
    }
    if (refusal) {
        next->publish.request.pipeline.mark_failed();
        next->done.fail(std::make_exception_ptr(*refusal));
    }
    if (must_wake) loop_.post([this] { take_inbox(); });
}

void appender::take_inbox() {
    append_list taken;
    {
        const std::lock_guard lock(mutex_);
        taken.swap(inbox_);
        is_wake_posted_ = false;
    }
    if (taken.empty()) return; // Nobody is woken for nothing: they look in here, too.
    route(std::move(taken));
    changed_.notify();
    if (is_expiry_idle_) expiring_.notify();
}

void appender::route(append_list arrived) {
    for (auto& next : arrived) {
        if (held_.holds(next->publish.request.stream)) {
            held_.push(std::move(next));
        } else {
            queue_.push(std::move(next));
        }
    }
}

void appender::refuse_new() noexcept {
    const std::lock_guard lock(mutex_);
    is_refusing_ = true;
}

void appender::close() noexcept {
    take_inbox();
    is_closing_ = true;
    changed_.notify();
    expiring_.notify();
}

// ---------------------------------------------------------------- the main lane

boost::asio::awaitable<void> appender::serve_groups() {
    for (;;) {
        while (must_wait_for_some()) {
            if (is_closing_) {
                held_.close();
                co_return;
            }
            co_await changed_.wait(deadline_t::max());
        }
        co_await gather();
        lease db = co_await writer();
        if (!db) continue;
        append_list members = queue_.take_group(options_.group_events_max, group_bytes_max);
        refuse_late(members, clock::now());
        if (members.empty()) continue;
        last_group_.size = members.size();
        const auto began = clock::now();
        await_in_inbox(not_now);
        is_committing_ = true;
        if (is_expiry_idle_) expiring_.notify();
        append_list held =
            co_await commit_.run(*db, std::move(members), std::chrono::milliseconds(0));
        is_committing_ = false;
        last_group_.time = clock::now() - began;
        if (!held.empty()) {
            held_.add(std::move(held));
            // What came for these streams meanwhile belongs behind them.
            route(queue_.take_all());
        }
    }
}

boost::asio::awaitable<void> appender::gather() {
    gathering more(last_group_, clock::now());
    while (const auto step = more.next_wait(queue_.size(), clock::now())) {
        await_in_inbox(last_group_.size - queue_.size());
        co_await changed_.wait(clock::now() + *step);
        if (is_closing_) break;
        take_inbox();
    }
}

/// From now on so many in the inbox wake the main lane. Between, the expiry looks into it, so that
/// deadlines hold.
void appender::await_in_inbox(std::size_t publishes) {
    const std::lock_guard lock(mutex_);
    awaited_ = publishes;
}

/// Takes the inbox in; true where nothing waits for the main lane, which the next one will wake.
bool appender::must_wait_for_some() {
    await_in_inbox(1); // First: what comes after the next line wakes.
    take_inbox();
    return queue_.empty();
}

/// Empty where the database is away: whoever has waited long enough is told, and a pause was made.
boost::asio::awaitable<lease> appender::writer() {
    lease db;
    std::optional<postgres_fault> fault;
    try {
        db = co_await pool_.acquire(workload::publish, clock::now() + connect_patience);
    } catch (const postgres_fault& caught) {
        fault = caught;
    } catch (const error&) {
        // No connection came free in time: try again.
    }
    if (!fault) co_return db;
    commit_.refuse_all(queue_.take_older(clock::now() - options_.postgres.outage_patience), *fault);
    co_await expiring_.wait(clock::now() + reconnect_pause);
    co_return db;
}

// Deadlines hold also while a lane waits for the database or for a lock.
boost::asio::awaitable<void> appender::expire() {
    while (!(is_closing_ && queue_.empty() && held_.empty())) {
        take_inbox();
        is_expiry_idle_ = queue_.empty() && held_.empty() && !is_committing_;
        co_await expiring_.wait(
            is_expiry_idle_ ? deadline_t::max() : deadline_t(clock::now() + expiry_interval)
        );
        is_expiry_idle_ = false;
        const auto now = clock::now();
        append_list late = queue_.take_late(now);
        refuse_late(late, now);
        held_.refuse_late(now);
    }
}

} // namespace streamld::store::postgres
