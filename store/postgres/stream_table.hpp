#pragma once
// Streams with their attributes and deletions. The functions implement those of backend/ on the
// engine's loop, and throw store::error. Other subjects use the row types and the parts of SQL to
// read a stream in the same snapshot as their own rows.

#include "store/backend/log_reader.hpp"
#include "store/postgres/commit_hooks.hpp"
#include "store/postgres/libpq/connection.hpp"

namespace streamld::store::postgres {

/// A subquery of all streams with all their bounds. The view streamld.stream cannot gain columns,
/// because programs may use `SELECT *`. A second view would prevent pg_restore --clean from loading
/// an older dump.
inline constexpr const char* all_streams_sql =
    "(SELECT * FROM streamld.stream_identity AS i CROSS JOIN LATERAL ("
    "SELECT * FROM streamld.stream_head WHERE stream_id = i.id ORDER BY generation DESC LIMIT 1"
    ") AS h)";

/// Stored functions return these columns too, so this struct cannot change.
struct bounds_row {
    std::optional<std::string_view> epoch; // NULL if the stream does not exist.
    offset_t head = 0;
    offset_t horizon = 0;
    bool is_closed = false;
    offset_t floor = 0;
    offset_t purged_through = 0;
    bool has_trimmed_snapshot = false;
    std::optional<std::string_view> close_reason;

    [[nodiscard]] stream_bounds to_bounds() const;
};

struct stream_row {
    bounds_row bounds;
    std::int64_t created_at = 0;
    std::optional<std::int64_t> last_event_at;

    [[nodiscard]] stream_info to_info(std::string name) const;
};

/// Selects a stream_row from the streams `s`, and then `more_columns`, which begin with a comma.
/// The `clauses` follow FROM.
[[nodiscard]] std::string select_streams(const char* more_columns, const char* clauses);

/// The same for a call of a function that returns the bounds of the stream $1.
[[nodiscard]] std::string select_stream_from_call(const char* more_columns, const char* call);

/// Returns a stream_row, or no row.
[[nodiscard]] query find_stream_query(const std::string& stream);

/// Records the reason for streams that the transaction has closed.
[[nodiscard]] query mark_abandoned_query(const std::vector<std::string>& streams);

/// Converts the result of a lookup. If that has not found the stream, the bounds are those of its
/// deletion. They need not come from the same snapshot, because a deletion stays on record.
boost::asio::awaitable<stream_bounds>
bounds_or_deletion(connection& db, bounds_row found, std::string stream, deadline_t deadline);

boost::asio::awaitable<std::optional<stream_info>>
find_stream(connection& db, std::string stream, deadline_t deadline);

/// `prefix` and `after` must be UTF-8.
boost::asio::awaitable<std::vector<stream_info>> list_streams(
    connection& db, std::string prefix, std::string after, std::size_t limit, deadline_t deadline
);

boost::asio::awaitable<std::vector<stream_info>>
find_named_streams(connection& db, std::vector<std::string> names, deadline_t deadline);

boost::asio::awaitable<std::vector<offset_t>>
find_deleted_heads(connection& db, std::vector<std::string> names, deadline_t deadline);

boost::asio::awaitable<described_stream> describe_stream(
    connection& db, std::string stream, std::vector<std::string> attributes, deadline_t deadline
);

boost::asio::awaitable<created_stream>
create_stream(connection& db, std::string stream, deadline_t deadline);

boost::asio::awaitable<stream_info> delete_stream(
    connection& db, const commit_hooks& hooks, delete_request request, deadline_t deadline
);

} // namespace streamld::store::postgres
