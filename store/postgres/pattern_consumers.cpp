#include "store/postgres/pattern_consumers.hpp"

#include "store/postgres/writes.hpp"

#include <utility>

namespace streamld::store::postgres {

boost::asio::awaitable<std::vector<pattern_consumer>> list_pattern_consumers(
    connection& db, std::string pattern, std::string from, std::size_t limit, deadline_t deadline
) {
    query what(R"(
        SELECT name, position
        FROM streamld.pattern_consumer
        WHERE pattern = $1 AND name >= $2
        ORDER BY name
        LIMIT $3)");
    what.text(pattern).text(as_lower_bound(from)).integer(as_limit(limit));
    const result rows = co_await ask(db, std::move(what), deadline);
    std::vector<pattern_consumer> found;
    found.reserve(static_cast<std::size_t>(rows.rows()));
    for (int row = 0; row < rows.rows(); ++row)
        found.push_back({pattern, rows.text(row, 0), rows.text(row, 1)});
    co_return found;
}

boost::asio::awaitable<bool> save_pattern_consumer(
    connection& db, pattern_consumer saved, std::string expected, deadline_t deadline
) {
    // At most one branch applies. Each checks its condition again after waiting for another writer.
    query what(R"(
        WITH inserted AS (
            INSERT INTO streamld.pattern_consumer (pattern, name, position)
            SELECT $1, $2, $3
            WHERE $3 <> '' AND $4 = ''
            ON CONFLICT DO NOTHING
            RETURNING 1
        ), updated AS (
            UPDATE streamld.pattern_consumer
            SET position = $3
            WHERE pattern = $1 AND name = $2 AND position = $4 AND $3 <> ''
            RETURNING 1
        ), deleted AS (
            DELETE FROM streamld.pattern_consumer
            WHERE pattern = $1 AND name = $2 AND position = $4 AND $3 = ''
            RETURNING 1
        )
        SELECT EXISTS (TABLE inserted UNION ALL TABLE updated UNION ALL TABLE deleted)
            OR ($3 = '' AND $4 = '' AND NOT EXISTS (
                SELECT FROM streamld.pattern_consumer WHERE pattern = $1 AND name = $2)))");
    what.text(saved.pattern).text(saved.consumer).text(saved.position).text(expected);
    const result rows = co_await write_durably(db, std::move(what), deadline);
    co_return rows.boolean(0, 0);
}

} // namespace streamld::store::postgres
