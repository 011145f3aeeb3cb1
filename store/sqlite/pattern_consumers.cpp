#include "store/sqlite/pattern_consumers.hpp"

#include <algorithm>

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

std::vector<pattern_consumer> find_pattern_consumers(
    connection& db,
    const std::vector<std::string>& names,
    const pattern_consumer& after,
    std::size_t limit
) {
    constexpr const char* sql = R"(
        SELECT pattern, name, position
        FROM streamld_pattern_consumer
        WHERE (pattern, name) > (?1, ?2)
        ORDER BY pattern, name)";
    std::vector<pattern_consumer> found;
    for (const auto row = db.query(sql, after.pattern, after.consumer);
         found.size() < limit && row->step();) {
        auto consumer = row->get<pattern_consumer>();
        const auto prefix =
            std::string_view(consumer.pattern).substr(0, consumer.pattern.find('*'));
        const auto name = std::ranges::lower_bound(names, prefix);
        if (name != names.end() && name->starts_with(prefix)) found.push_back(std::move(consumer));
    }
    return found;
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
