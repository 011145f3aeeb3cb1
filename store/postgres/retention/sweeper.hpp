#pragma once
// Background work in short transactions: assigns journal positions, and runs streamld.sweep(),
// which deletes the rows of trimmed events and deleted streams. The tasks are stored in the
// database, so they survive a crash and any gateway can do them. Runs on the engine's loop.

#include "store/backend/incident_list.hpp"
#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"
#include "store/postgres/watch/restore_detector.hpp"

#include <cstdint>
#include <optional>

namespace streamld::store::postgres {

class sweeper {
public:
    sweeper(
        engine_loop& loop,
        pool& connections,
        const restore_detector& restores,
        incident_list& incidents
    )
        : loop_(loop), pool_(connections), restores_(restores), incidents_(incidents),
          wakeup_(loop.executor()) {}

    void start();

    /// Reports that this engine has trimmed so many events.
    void note_trim(std::int64_t events) noexcept;

    void close() noexcept;

private:
    boost::asio::awaitable<void> run();
    boost::asio::awaitable<bool> take_step();

    engine_loop& loop_;
    pool& pool_;
    const restore_detector& restores_;
    incident_list& incidents_;
    deadline_t next_placing_{};
    deadline_t next_full_round_{};
    std::optional<std::int64_t> next_task_;       // Empty means the first one.
    std::optional<std::int64_t> unfinished_task_; // The first of the current round.
    std::int64_t backlog_ = 0;                    // The budget to spend without pauses.
    bool is_round_over_ = true;
    bool has_new_task_ = false;
    bool is_idle_ = true;
    bool has_rows_to_delete_ = false; // Unlike is_idle_, a failure does not change it.
    bool is_closing_ = false;
    signal wakeup_;
};

} // namespace streamld::store::postgres
