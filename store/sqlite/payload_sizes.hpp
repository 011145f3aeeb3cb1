#pragma once
// The statement that gives the ids and the sizes of a range of events, in the words that the linked
// SQLite knows.

#include "store/sqlite/sweep_queries.hpp"

#include <sqlite3.h>

namespace streamld::store::sqlite {

[[nodiscard]] inline const char* payload_sizes_query() noexcept {
    return sqlite3_libversion_number() >= 3'043'000 ? queries::payload_sizes
                                                    : queries::payload_sizes_by_reading;
}

} // namespace streamld::store::sqlite
