#pragma once
// The saved positions of consumers that read a pattern, as backend/ defines them.
// The functions run in the caller's transaction, on the connection's thread.

#include "store/backend/consumer_store.hpp"
#include "store/sqlite/file/connection.hpp"

namespace streamld::store::sqlite {

std::vector<pattern_consumer> list_pattern_consumers(
    connection& db, const std::string& pattern, const std::string& from, std::size_t limit
);
std::vector<pattern_consumer> find_pattern_consumers(
    connection& db,
    const std::vector<std::string>& names,
    const pattern_consumer& after,
    std::size_t limit
);
bool save_pattern_consumer(
    connection& db, const pattern_consumer& saved, const std::string& expected
);

} // namespace streamld::store::sqlite
