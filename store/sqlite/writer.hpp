#pragma once
// The thread that writes. It schedules three kinds of transactions, and commits them: a group of
// waiting writes (group commit), a caller's transaction, and a piece of the sweep. It reports each
// commit to the observer, and then answers the waiters. A write that fails its own check fails
// alone. If the storage fails, the whole group fails, and the writer opens a new connection.
//
// These optimizations were rejected:
// - Committing on a single publisher's own thread is slightly faster, but a disk stall would then
//   pause the whole shard.
// - Smaller commit groups would allow work during each sync, but are slower because each commit has
//   a fixed cost.
// - Less frequent checkpoints gain almost nothing, and pause commits for longer.
// - A larger page cache, even with 100,000 streams, mmap, and spreading a checkpoint's writes with
// sync_file_range gain little
//   or nothing.

#include "store/sqlite/append/write_queue.hpp"
#include "store/sqlite/retention/sweeper.hpp"
#include "store/sqlite/watch/watcher.hpp"

#include <atomic>
#include <functional>
#include <memory>
#include <thread>

namespace streamld::store::sqlite {

class writer {
public:
    /// What the writer tells the engine's other threads. Called on the writer's thread.
    struct signals {
        std::function<void()> wake_watcher;
        std::function<void(connection&, int)> wal_has_pages; // After a commit of ours.
        std::function<void()> disk_is_full;
        std::function<bool(connection&)> needs_checkpoint_first; // See space_reserve.
    };

    writer(engine_services& engine, const open_options& options, signals tell);
    writer(const writer&) = delete;
    writer& operator=(const writer&) = delete;
    ~writer();

    /// Runs work(write_transaction) inside a group's transaction. `events` and `bytes` count
    /// against the limits.
    template <class Work>
    boost::asio::awaitable<std::invoke_result_t<Work&, write_transaction&>>
    run(Work work, deadline_t deadline, std::size_t events, std::size_t bytes) {
        using result = std::invoke_result_t<Work&, write_transaction&>;
        pending_write_of<Work> write(std::move(work), deadline, events, bytes);
        const auto start = [&](completion<result> done) {
            write.set_waiter(std::move(done));
            queue_.push(write);
        };
        pending_result<result> outcome;
        auto committing = outcome.wait(start);
        co_await std::move(committing);
        co_return outcome.take();
    }

    boost::asio::awaitable<append_outcome> append(checked_append publish, deadline_t deadline);

    [[nodiscard]] write_queue& queue() noexcept { return queue_; }

    /// Begins an empty transaction, which handles a restore and finds the rows to sweep.
    void request_turn();

    [[nodiscard]] std::size_t waiting() const noexcept { return queue_.size(); }

    /// Takes nothing new, finishes what waits, joins. Blocks.
    void stop();

private:
    struct open_database {
        write_transaction transaction;
        sweeper sweeps;

        open_database(engine_services& engine, patience how_long, sweep_plan& plan)
            : transaction(engine.settings, std::move(how_long), engine.restores, plan.streams),
              sweeps(transaction, plan) {}
    };

    void serve();
    bool wait_for_work();
    void become_idle();
    void open();
    write_transaction& begin();
    void commit();
    void report_commit();
    void roll_back(bool keeps_connection) noexcept;
    std::exception_ptr recover(const error& fault) noexcept;
    void commit_group();
    void commit_session(session& own);
    void commit_sweep();
    void give_way(deadline_t::duration group_time);
    [[nodiscard]] bool is_sweep_due() const;

    engine_services& engine_;
    const signals tell_;
    write_queue queue_;
    const std::size_t cache_bytes_;

    // Only for the writer's thread.
    sweep_plan sweep_;
    std::unique_ptr<open_database> db_;
    std::uint64_t transactions_ = 0;
    bool is_idle_ = true;
    past_group last_group_;
    deadline_t foreign_at_{}; // When another program's commit was last met.

    std::thread thread_;
};

} // namespace streamld::store::sqlite
