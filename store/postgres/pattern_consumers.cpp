#include "store/postgres/pattern_consumers.hpp"

#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/write_transaction.hpp"

namespace streamld::store::postgres {

boost::asio::awaitable<std::vector<pattern_consumer>> list_pattern_consumers(
    connection& db, std::string pattern, std::string from, std::size_t limit, deadline_t deadline
) {
    constexpr const char* sql = R"(
        SELECT pattern, name, position
        FROM streamld.pattern_consumer
        WHERE pattern = $1 AND name >= $2
        ORDER BY name
        LIMIT $3)";
    const result rows =
        co_await ask(db, query(sql, pattern, as_lower_bound(from), limit), deadline);
    co_return rows.all<pattern_consumer>();
}

boost::asio::awaitable<std::vector<pattern_consumer>> find_pattern_consumers(
    connection& db,
    std::vector<std::string> names,
    pattern_consumer after,
    std::size_t limit,
    deadline_t deadline
) {
    // IS TRUE makes the planner look up each row in a hash table of the prefixes.
    constexpr const char* sql = R"(
        SELECT pattern, name, position
        FROM streamld.pattern_consumer
        WHERE (pattern, name) > ($2, $3) AND (split_part(pattern, '*', 1) IN (
            SELECT left(stream, generate_series(0, length(stream))) FROM unnest($1::text[]) AS stream)) IS TRUE
        ORDER BY pattern, name
        LIMIT $4)";
    query select(sql, names, after.pattern, after.consumer, limit);
    const result rows = co_await ask_with_index_plans(db, std::move(select), deadline);
    co_return rows.all<pattern_consumer>();
}

boost::asio::awaitable<bool> save_pattern_consumer(
    connection& db, pattern_consumer saved, std::string expected, deadline_t deadline
) {
    // At most one branch applies. Each checks its condition again after waiting for another writer.
    constexpr const char* sql = R"(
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
                SELECT FROM streamld.pattern_consumer WHERE pattern = $1 AND name = $2)))";
    query save(sql, saved.pattern, saved.consumer, saved.position, expected);
    const result is_saved = co_await write_durably(db, std::move(save), deadline);
    co_return is_saved.one<bool>();
}

} // namespace streamld::store::postgres
