#include "store/postgres/deletion.hpp"

#include "store/common/refusals.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/reader.hpp"
#include "store/postgres/writes.hpp"

#include <utility>

namespace streamld::store::postgres {

namespace {

// The epoch is anybody's bytes, and the server takes only UTF-8 as text.
constexpr const char* delete_statement = R"(
SELECT s.status, s.id, )" STREAMLD_BOUNDS R"(, s.created_at, s.last_event_at
FROM streamld.remove_stream($1, $2, nullif(encode($3, 'escape'), ''), $4, false) AS s)" STREAMLD_JOIN_CLOSE_REASON;

constexpr const char* find_deleted_head = R"(
SELECT head
FROM streamld.deleted_stream
WHERE name = $1)";

} // namespace

boost::asio::awaitable<deleted_life>
delete_stream(connection& db, delete_request request, deadline_t deadline) {
    query call(delete_statement);
    call.text(request.stream).integer_or_null(request.expected_head);
    call.bytes(request.expected_epoch).boolean(request.guard_consumers);
    const result rows = co_await write_durably(db, std::move(call), deadline);
    const std::int64_t status = rows.integer(0, 0);
    if (status == 1) throw unknown_stream();
    deleted_life gone;
    gone.id = rows.integer(0, 1);
    gone.info.stream = std::move(request.stream);
    fill_info(gone.info, rows, 0, 2);
    const offset_t head = gone.info.bounds.head;
    if (status == 2) throw consumers_behind(head);
    if (status == 3 && request.expected_head.value_or(head) != head) throw another_head(head);
    if (status == 3) throw another_epoch(head);
    co_return gone;
}

boost::asio::awaitable<stream_bounds>
bounds_of_missing(connection& db, std::string stream, deadline_t deadline) {
    stream_bounds bounds;
    query what(find_deleted_head);
    what.text(stream);
    const result rows = co_await ask(db, std::move(what), deadline);
    if (rows.rows() > 0) bounds.head = bounds.horizon = rows.integer(0, 0);
    co_return bounds;
}

} // namespace streamld::store::postgres
