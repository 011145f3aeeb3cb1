#pragma once
// The saved positions of consumers that read a pattern, as backend/ defines them.
// The functions run on the engine's loop and throw store::error.

#include "store/backend/consumer_store.hpp"
#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

boost::asio::awaitable<std::vector<pattern_consumer>> list_pattern_consumers(
    connection& db, std::string pattern, std::string from, std::size_t limit, deadline_t deadline
);
boost::asio::awaitable<std::vector<pattern_consumer>> find_pattern_consumers(
    connection& db,
    std::vector<std::string> names,
    pattern_consumer after,
    std::size_t limit,
    deadline_t deadline
);
boost::asio::awaitable<bool> save_pattern_consumer(
    connection& db, pattern_consumer saved, std::string expected, deadline_t deadline
);

} // namespace streamld::store::postgres
