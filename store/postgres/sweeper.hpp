#pragma once
// Deletes the rows of trimmed events, which the horizon hides already, in short transactions; at
// the start also those that an earlier run has left. No row is looked at again once it was deleted:
// while a snapshot is open anywhere, it still stands in the index. The engine's loop.

#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"

#include <deque>
#include <unordered_map>

namespace streamld::store::postgres {

/// Runs a write that can safely be repeated, in a transaction that does not wait for a standby.
boost::asio::awaitable<result> write_locally(connection& db, query rows, deadline_t until);

class sweeper {
public:
    sweeper(engine_loop& loop, pool& background);

    void start();
    /// `before`: the horizon that this trim has moved.
    void add(std::int64_t stream_id, offset_t before, offset_t horizon);
    void close() noexcept;

private:
    struct trimmed {
        std::int64_t stream_id = 0;
        offset_t horizon = 0;
        // How far events and idempotency keys are deleted.
        offset_t events_done = 0;
        offset_t keys_done = 0;
        // Up to here without rests: another trim has come before these rows were gone.
        offset_t hurries_to = 0;
    };

    boost::asio::awaitable<void> serve();
    boost::asio::awaitable<void> find_unfinished();
    void finish_first();
    boost::asio::awaitable<bool> delete_piece(trimmed& what);

    engine_loop& loop_;
    pool& background_;
    std::deque<trimmed> left_; // One for each stream.
    // By stream: where the next trim goes on.
    std::unordered_map<std::int64_t, trimmed> finished_;
    signal changed_;
    bool has_looked_ = false;
    bool is_closing_ = false;
};

} // namespace streamld::store::postgres
