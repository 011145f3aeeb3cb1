#include "store/sqlite/sweep_queries.hpp"

#include <sqlite3.h>

namespace streamld::store::sqlite::queries {

const char* payload_sizes() noexcept {
    constexpr const char* from_headers = R"(
SELECT id, octet_length(payload)
FROM streamld_event
WHERE id > ?1 AND id <= ?2
ORDER BY id)";
    constexpr const char* by_reading = R"(
SELECT id, length(CAST(payload AS BLOB))
FROM streamld_event
WHERE id > ?1 AND id <= ?2
ORDER BY id)";
    // The system's library may be older than octet_length().
    return sqlite3_libversion_number() >= 3'043'000 ? from_headers : by_reading;
}

} // namespace streamld::store::sqlite::queries
