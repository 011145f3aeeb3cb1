#include "store/postgres/retention/sweeper.hpp"

#include "store/postgres/read/journal_table.hpp"
#include "store/postgres/write_transaction.hpp"

#include <algorithm>
#include <utility>

namespace streamld::store::postgres {

namespace {

using clock = std::chrono::steady_clock;

// 2,000 rows or 1 MB per transaction. Publishers' commits wait until its WAL is on disk too.
constexpr std::int64_t step_budget = 2000;
// Steps grow with the backlog, because compaction looks up each key only once per step.
constexpr std::int64_t step_budget_max = 32000;
constexpr std::int64_t task_cost = 8; // What streamld.sweep() charges for each stream.
// A pause lasts this many times as long as the step before it, which may have waited for the disk.
constexpr int pause_factor = 2;
constexpr std::chrono::milliseconds sweep_pause_max{100};
constexpr std::chrono::seconds sweep_interval{1};
constexpr std::chrono::seconds sweep_timeout{30};

} // namespace

void sweeper::start() {
    loop_.spawn(run());
}

void sweeper::note_trim(std::int64_t events) noexcept {
    // A single large trim is swept slowly, but the sweeper must keep up with a series of trims. An
    // event can also have a journal entry and an idempotency key.
    if (!is_idle_) backlog_ += 4 * events + task_cost;
    has_new_task_ = has_rows_to_delete_ = true;
    wakeup_.notify();
}

void sweeper::close() noexcept {
    is_closing_ = true;
    wakeup_.notify();
}

boost::asio::awaitable<void> sweeper::run() {
    clock::duration pause = sweep_interval;
    while (!is_closing_) {
        co_await wakeup_.wait(clock::now() + pause);
        if (is_closing_) break;
        const auto started = clock::now();
        bool has_more = false;
        try {
            has_more = co_await take_step();
            has_rows_to_delete_ = has_more;
        } catch (const error& failure) {
            if (has_rows_to_delete_) incidents_.note_failure({work_kind::retention}, failure);
        }
        is_idle_ = !has_more;
        if (is_idle_) backlog_ = 0;
        pause = std::min<clock::duration>(pause_factor * (clock::now() - started), sweep_pause_max);
        if (backlog_ > 0) pause = {};
        if (is_idle_) pause = sweep_interval;
    }
}

/// Returns true if there is more to do.
boost::asio::awaitable<bool> sweeper::take_step() {
    const auto until = clock::now() + sweep_timeout;
    const lease db = co_await pool_.acquire(workload::upkeep, until);
    // Advancing the journal before the check would hide that it has moved back.
    if (!restores_.is_verified()) co_return false;

    auto placed = placing::done;
    // A task is repeated if earlier journal entries are still queued, so these are placed first.
    if (std::exchange(has_new_task_, false) || clock::now() >= next_placing_) {
        placed = co_await place_entries(*db, false, until);
        if (placed != placing::unfinished) next_placing_ = clock::now() + sweep_interval;
    }

    // A full round also finds the tasks that had to wait or were committed late. It runs only once
    // per interval, because it passes all the finished tasks that an open snapshot retains.
    if (is_round_over_ && clock::now() >= next_full_round_) {
        next_task_.reset();
        next_full_round_ = clock::now() + sweep_interval;
    }
    const auto budget = std::clamp(backlog_ / 16, step_budget, step_budget_max);
    query sweep(
        "SELECT last_serial, is_unfinished, is_at_end FROM streamld.sweep($1, $2)",
        next_task_,
        budget
    );
    const result swept = co_await write_locally(*db, std::move(sweep.allow_prepare()), until);
    const auto [last_task, is_unfinished, is_at_end] =
        swept.one<std::optional<std::int64_t>, bool, bool>();
    if (last_task) next_task_ = *last_task + 1;
    if (is_unfinished && !unfinished_task_) unfinished_task_ = last_task.value_or(0);
    is_round_over_ = is_at_end;
    if (!is_round_over_) backlog_ = std::max<std::int64_t>(backlog_ - budget, 0);
    const bool has_tasks = !is_round_over_ || unfinished_task_.has_value() || has_new_task_;
    if (is_round_over_ && unfinished_task_) next_task_ = std::exchange(unfinished_task_, {});
    co_return has_tasks || placed == placing::unfinished;
}

} // namespace streamld::store::postgres
