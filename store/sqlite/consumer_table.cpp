#include "store/sqlite/consumer_table.hpp"

namespace streamld::store::sqlite {

std::optional<offset_t>
find_consumer(connection& db, std::int64_t stream_id, const std::string& name) {
    return db.integer(
        "SELECT saved FROM streamld_consumer WHERE stream = ?1 AND name = ?2", stream_id, name
    );
}

std::vector<consumer_offset> list_consumers(connection& db, std::int64_t stream_id) {
    constexpr const char* sql =
        "SELECT name, saved FROM streamld_consumer WHERE stream = ?1 ORDER BY name";
    return db.all<consumer_offset>(sql, stream_id);
}

void save_consumer(
    connection& db, std::int64_t stream_id, const std::string& name, offset_t offset
) {
    constexpr const char* sql = R"(
        INSERT INTO streamld_consumer (stream, name, saved)
        VALUES (?1, ?2, ?3)
        ON CONFLICT (stream, name) DO UPDATE SET saved = ?3 WHERE saved < ?3)";
    db.run(sql, stream_id, name, offset);
}

std::vector<consumer_progress> list_consumers_by_lag(connection& db, std::size_t limit) {
    constexpr const char* sql = R"(
        SELECT s.name, c.name, c.saved, s.head, s.horizon
        FROM streamld_consumer AS c
        JOIN streamld_stream AS s ON s.id = c.stream
        ORDER BY s.head - c.saved DESC, s.name, c.name
        LIMIT ?1)";
    return db.all<consumer_progress>(sql, limit);
}

} // namespace streamld::store::sqlite
