#include "store/sqlite/pattern_consumers.hpp"

namespace streamld::store::sqlite {

std::vector<pattern_consumer> list_pattern_consumers(
    connection& db, const std::string& pattern, const std::string& from, std::size_t limit
) {
    constexpr const char* sql = R"(
        SELECT pattern, name, position
        FROM streamld_pattern_consumer
        WHERE pattern = ?1 AND name >= ?2
        ORDER BY name
        LIMIT ?3)";
    return db.all<pattern_consumer>(sql, pattern, from, limit);
}

std::vector<std::string> list_consumed_patterns(connection& db, const std::string& prefix) {
    constexpr const char* sql = R"(
        SELECT DISTINCT pattern
        FROM streamld_pattern_consumer
        WHERE instr(pattern, ?1) = 1 OR instr(?1, substr(pattern, 1, instr(pattern || '*', '*') - 1)) = 1
        ORDER BY pattern
        LIMIT 1000)";
    return db.all<std::string>(sql, prefix);
}

bool save_pattern_consumer(
    connection& db, const pattern_consumer& saved, const std::string& expected
) {
    constexpr const char* find =
        "SELECT position FROM streamld_pattern_consumer WHERE pattern = ?1 AND name = ?2";
    constexpr const char* remove =
        "DELETE FROM streamld_pattern_consumer WHERE pattern = ?1 AND name = ?2";
    constexpr const char* replace = R"(
        INSERT OR REPLACE INTO streamld_pattern_consumer (pattern, name, position)
        VALUES (?1, ?2, ?3))";
    if (db.first<std::string>(find, saved.pattern, saved.consumer).value_or("") != expected)
        return false;
    if (saved.position.empty())
        db.run(remove, saved.pattern, saved.consumer);
    else
        db.run(replace, saved.pattern, saved.consumer, saved.position);
    return true;
}

} // namespace streamld::store::sqlite
