#pragma once
// A transaction of the caller's own rows with events, step by step, on a connection lent to it
// until its end or its deadline. The steps run on the engine's loop, the caller's coroutine where
// it is.

#include "store/postgres/commit_hooks.hpp"
#include "store/postgres/engine_loop.hpp"
#include "store/postgres/libpq/pool.hpp"
#include "store/tx_handle.hpp"

#include <boost/asio/awaitable.hpp>

#include <functional>
#include <memory>
#include <set>

namespace streamld::store::postgres {

class open_transaction;

/// Those that are open. The engine's loop; outlives them.
class transactions {
public:
    transactions(engine_loop& loop, pool& from, const commit_hooks& hooks)
        : loop_(loop), pool_(from), hooks_(hooks) {}

    /// Commits when `work` returns, rolls back when it throws or the deadline passes. Any thread.
    boost::asio::awaitable<void>
    run(std::function<boost::asio::awaitable<void>(tx_handle&)> work, deadline_t deadline);

    /// Rolls back all of them.
    void close() noexcept;

private:
    friend class open_transaction;

    engine_loop& loop_;
    pool& pool_;
    const commit_hooks& hooks_;
    std::set<open_transaction*> open_;
};

} // namespace streamld::store::postgres
