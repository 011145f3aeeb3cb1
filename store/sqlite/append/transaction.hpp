#pragma once
// The caller's side of a transaction: a tx_handle over a session.

#include "store/sqlite/append/write_queue.hpp"
#include "store/tx_handle.hpp"

#include <functional>

namespace streamld::store::sqlite {

/// Begins, runs `work`, commits or rolls back.
[[nodiscard]] boost::asio::awaitable<void> run_transaction(
    write_queue& writes,
    std::function<boost::asio::awaitable<void>(tx_handle&)> work,
    deadline_t deadline
);

} // namespace streamld::store::sqlite
