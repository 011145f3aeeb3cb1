#pragma once
// The one thread that writes. What waits is taken together and made durable by one commit (group
// commit); each waiter is answered after it. A request that fails its own check fails alone; if the
// storage fails, all of the group do, and the connection is opened anew by itself. Between groups
// it runs the callers' transactions. It deletes hidden rows as its sweep_plan says.
//
// These optimizations were rejected:
// - Committing on a single publisher's own thread is slightly faster, but a disk stall would then
//   pause the whole shard.
// - Smaller commit groups would allow work during each sync, but are slower because each commit has
//   a fixed cost.
// - Less frequent checkpoints gain almost nothing, and pause commits for longer.
// - A larger page cache, mmap, and spreading a checkpoint's writes with sync_file_range gain little
//   or nothing.

#include "store/sqlite/append/write_queue.hpp"
#include "store/sqlite/file/held_files.hpp"
#include "store/sqlite/watch/writer_state.hpp"

#include <functional>
#include <memory>
#include <thread>

namespace streamld::store::sqlite {

class writer {
public:
    /// What the writer tells the engine's other threads. Called on the writer's thread.
    struct signals {
        std::function<void()> foreign_commit; // Somebody else committed since the last turn.
        std::function<void()> rests;          // From now on it does not look for such.
        std::function<void(connection&, int)> wal_has_pages; // After a commit of ours.
        std::function<void()> has_written;
        std::function<void(const error&)> failed;
    };

    writer(
        const database_settings& settings,
        const open_options& options,
        store_observer& observer,
        held_files& files,
        change_board& board,
        signals tell
    );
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

    /// Waits until the transaction of `own` has begun. From then on its deadline ends it.
    boost::asio::awaitable<nothing> enter(std::shared_ptr<session> own);

    /// Takes a turn without a write: what somebody else did to the store is met under its lock.
    void look_again();

    [[nodiscard]] std::size_t waiting() const noexcept { return queue_.size(); }

    /// Takes nothing new, finishes what waits, joins. Blocks.
    void stop();

private:
    void serve();
    bool wait_for_work();
    void rest();
    write_transaction& transaction();
    void begin();
    void commit();
    void finish_commit();
    void commit_group();
    void give_way(deadline_t::duration group_time);
    void apply_group(const write_group& members);
    void serve_session(const std::shared_ptr<session>& own);
    std::exception_ptr run_session(session& own);
    void leave_session() noexcept;
    void sweep_beside(const write_group& members);
    [[nodiscard]] bool is_sweep_due() const;
    void sweep_alone();
    std::exception_ptr recover(const error& fault) noexcept;

    const database_settings settings_;
    store_observer& observer_;
    held_files& files_;
    change_board& board_;
    const signals tell_;
    write_queue queue_;

    // Only for the writer's thread.
    sweep_plan sweep_;
    std::unique_ptr<write_transaction> transaction_;
    past_group last_group_;
    deadline_t foreign_at_{}; // When another program's commit was last met.

    std::thread thread_;
};

} // namespace streamld::store::sqlite
