#include "store/postgres/consumer_table.hpp"

#include "store/common/refusals.hpp"
#include "store/postgres/stream_table.hpp"
#include "store/postgres/write_transaction.hpp"

namespace streamld::store::postgres {

using boost::asio::awaitable;

query saved_offset_query(const std::string& stream, const std::string& consumer) {
    constexpr const char* clauses =
        "LEFT JOIN streamld.consumer AS c ON c.stream_id = s.id AND c.name = $2 WHERE s.name = $1";
    return query(select_streams(", c.saved", clauses), stream, consumer);
}

offset_t saved_offset_of(const result& rows) {
    const auto row = rows.first<stream_row, offset_t>();
    if (!row) throw unknown_stream();
    return std::get<offset_t>(*row);
}

query save_offset_query(const std::string& stream, const std::string& consumer, offset_t offset) {
    constexpr const char* sql =
        "SELECT status, saved, advanced, head FROM streamld.save_consumer($1, $2, $3)";
    return query(sql, stream, consumer, offset);
}

save_outcome save_outcome_of(const result& rows) {
    enum class outcome { saved, unknown_stream, beyond_head };
    const auto [status, saved, head] = rows.one<outcome, save_outcome, offset_t>();
    if (status == outcome::unknown_stream) throw unknown_stream();
    if (status == outcome::beyond_head) throw beyond_head(head);
    return saved;
}

awaitable<offset_t>
read_saved_offset(connection& db, std::string stream, std::string consumer, deadline_t deadline) {
    const result rows = co_await ask(db, saved_offset_query(stream, consumer), deadline);
    co_return saved_offset_of(rows);
}

awaitable<save_outcome> save_offset(
    connection& db,
    std::string stream,
    consumer_offset wanted,
    std::string epoch,
    deadline_t deadline
) {
    // The lateral join calls the function only if the stream has that epoch.
    constexpr const char* in_epoch = R"(
        SELECT c.status, c.saved, c.advanced, c.head
        FROM streamld.stream_identity AS s
        CROSS JOIN LATERAL streamld.save_consumer(s.name, $2, $3) AS c
        WHERE s.name = $1 AND s.epoch = $4)";
    query save = epoch.empty() ? save_offset_query(stream, wanted.consumer, wanted.offset)
                               : query(in_epoch, stream, wanted.consumer, wanted.offset, epoch);
    const result rows = co_await write_durably(db, std::move(save), deadline);
    if (rows.rows() == 0) throw another_epoch(std::nullopt);
    co_return save_outcome_of(rows);
}

awaitable<nothing>
rewind_consumer(connection& db, std::string stream, consumer_offset wanted, deadline_t deadline) {
    constexpr const char* sql = R"(
        UPDATE streamld.consumer
        SET saved = $3
        WHERE stream_id = (SELECT id FROM streamld.stream WHERE name = $1)
            AND name = $2 AND saved > $3)";
    co_await write_durably(db, query(sql, stream, wanted.consumer, wanted.offset), deadline);
    co_return nothing{};
}

awaitable<nothing>
forget_consumer(connection& db, std::string stream, std::string consumer, deadline_t deadline) {
    constexpr const char* sql = R"(
        WITH known AS (
            SELECT id FROM streamld.stream WHERE name = $1
        ), deleted AS (
            DELETE FROM streamld.consumer WHERE stream_id = (SELECT id FROM known) AND name = $2
        )
        SELECT count(*) > 0
        FROM known)";
    const result has_stream = co_await write_durably(db, query(sql, stream, consumer), deadline);
    if (!has_stream.one<bool>()) throw unknown_stream();
    co_return nothing{};
}

awaitable<std::vector<consumer_offset>>
list_consumers(connection& db, std::string stream, deadline_t deadline) {
    constexpr const char* sql = R"(
        SELECT c.name, c.saved
        FROM streamld.stream AS s
        LEFT JOIN streamld.consumer AS c ON c.stream_id = s.id
        WHERE s.name = $1
        ORDER BY c.name)";
    const result rows = co_await ask(db, query(sql, stream), deadline);
    if (rows.rows() == 0) throw unknown_stream();
    std::vector<consumer_offset> consumers;
    // A stream without consumers has one row of NULLs.
    for (auto& consumer : rows.all<std::optional<consumer_offset>>())
        if (consumer) consumers.push_back(std::move(*consumer));
    co_return consumers;
}

awaitable<std::vector<consumer_progress>>
list_consumers_by_lag(connection& db, std::size_t limit, deadline_t deadline) {
    constexpr const char* sql = R"(
        SELECT s.name, c.name, c.saved, s.head, s.horizon
        FROM streamld.consumer AS c
        JOIN streamld.stream AS s ON s.id = c.stream_id
        ORDER BY s.head - c.saved DESC, s.name, c.name
        LIMIT $1)";
    const result rows = co_await ask(db, query(sql, limit), deadline);
    co_return rows.all<consumer_progress>();
}

} // namespace streamld::store::postgres
