#include "store/postgres/pages.hpp"

#include "store/attributed.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/reader.hpp"
#include "store/postgres/table_queries.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr std::size_t page_events_max = 65536; // What one statement may gather.

// A page: bounds and events of one snapshot. One row more than asked for tells a full page from a
// finished one (`found`); the sum keeps the answer within a number of bytes without reading the
// payloads that are left out. A stream without events in the range gives one row. $6: one key only;
// empty: all. Unnamed statements are planned with their values, so either way the index is its own.
constexpr const char* page_statement = R"(
SELECT )" STREAMLD_BOUNDS R"(,
    e.sequence, e.created_at, e.millisecond, e.is_snapshot, e.is_validated, e.content_type, e.key, e.payload, e.attributes,
    e.has_json_wrapper, e.found
FROM )" STREAMLD_STREAMS R"( AS s
LEFT JOIN LATERAL (
    SELECT p.*, count(*) OVER () AS found, row_number() OVER before AS place, sum(size) OVER before - size AS bytes_before
    FROM (
        SELECT e.*, octet_length(payload) + coalesce(octet_length(attributes), 0) AS size
        FROM streamld.event AS e
        WHERE stream_id = s.id AND ($6 = '' OR key = $6)
            AND sequence > greatest($2, s.horizon) AND sequence <= least($3, s.head)
        ORDER BY sequence
        LIMIT $4 + 1
    ) AS p
    WINDOW before AS (ORDER BY p.sequence ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW)
) AS e ON e.bytes_before < $5 AND e.place <= $4
WHERE s.name = $1
ORDER BY e.sequence)";

// The subquery around $1 hides its length from the planner, which would otherwise plan every call.
constexpr const char* pages_statement =
    R"(
SELECT epoch, head, horizon, is_closed, floor, purged_through, has_trimmed_snapshot,
    CASE WHEN is_closed AND epoch = ANY (ARRAY(
        SELECT epoch FROM )" STREAMLD_STREAMS
    R"( AS s WHERE name = ANY ((SELECT $1)::text[]) AND close_reason IS NOT NULL)) THEN 'abandoned' END,
    sequence, created_at, millisecond, is_snapshot, is_validated, content_type, key, payload, attributes, has_json_wrapper,
    scanned
FROM streamld.read_pages($1, $2, $3, $4, $5, $6, $7))";

// octet_length() does not fetch or decompress a payload. An event with attributes counts with its
// wrapper, whose own text has 28 bytes for JSON and 21 bytes otherwise.
constexpr const char* sizes_statement = R"(
SELECT e.size
FROM streamld.stream AS s
CROSS JOIN LATERAL (
    SELECT sequence, octet_length(payload) + coalesce(
        octet_length(attributes) + octet_length(coalesce(content_type, 'application/json'))
            + CASE WHEN has_json_wrapper THEN 28 ELSE 21 END, 0) AS size
    FROM streamld.event
    WHERE stream_id = s.id AND sequence > greatest($2, s.horizon) AND sequence <= least($3, s.head)
    ORDER BY sequence
    LIMIT greatest($3 - $2, 0)
) AS e
WHERE s.name = $1
ORDER BY e.sequence)";

constexpr const char* recorded_publish_statement = R"(
SELECT first, last, fingerprint
FROM streamld.idempotency
WHERE stream_id = (SELECT id FROM streamld.stream WHERE name = $1) AND token = $2)";

// Columns of a page's rows behind those of the bounds.
enum page_column {
    epoch_column,
    sequence_column = bounds_columns,
    created_at_column,
    millisecond_column,
    is_snapshot_column,
    is_checked_column,
    content_type_column,
    key_column,
    payload_column,
    attributes_column,
    json_wrapper_column,
    found_column,
    scanned_column = found_column, // Of pages_statement.
};

/// Copies a page's texts into one piece of memory that the page owns.
class page_arena {
public:
    page_arena(event_page& page, const result& rows, int first, int end) {
        std::size_t size = 0;
        for (int row = first; row < end; ++row)
            for (const int column : {payload_column, key_column, content_type_column})
                size += rows.bytes(row, column).size();
        page.bytes = std::make_unique_for_overwrite<char[]>(size);
        next_ = page.bytes.get();
    }

    std::string_view keep(std::string_view bytes) {
        char* const begin = next_;
        if (!bytes.empty()) std::memcpy(begin, bytes.data(), bytes.size());
        next_ += bytes.size();
        return {begin, bytes.size()};
    }

private:
    char* next_;
};

void wrap_event(event_page& page, event_view& event, std::string_view attributes, bool is_json) {
    const wrapped_content wrapped = wrap({event.content_type, event.payload, attributes}, is_json);
    const std::size_t size = wrapped.payload.size();
    const auto& copy = page.more_bytes.emplace_back(std::make_unique_for_overwrite<char[]>(size));
    std::memcpy(copy.get(), wrapped.payload.data(), size);
    event.content_type = wrapped.content_type;
    event.payload = {copy.get(), size};
}

void fill_events(event_page& page, const result& rows, int first, int end) {
    page_arena arena(page, rows, first, end);
    page.events.reserve(static_cast<std::size_t>(end - first));
    for (int row = first; row < end; ++row) {
        event_view& event = page.events.emplace_back();
        event.offset = rows.integer(row, sequence_column);
        event.created_at = rows.integer(row, created_at_column);
        event.millisecond = static_cast<std::int16_t>(rows.integer(row, millisecond_column));
        event.is_snapshot = rows.boolean(row, is_snapshot_column);
        event.is_checked = rows.boolean(row, is_checked_column);
        event.content_type = rows.is_null(row, content_type_column)
                                 ? default_content_type
                                 : arena.keep(rows.bytes(row, content_type_column));
        event.key = arena.keep(rows.bytes(row, key_column));
        event.payload = arena.keep(rows.bytes(row, payload_column));
        if (!rows.is_null(row, attributes_column))
            wrap_event(
                page,
                event,
                rows.bytes(row, attributes_column),
                rows.boolean(row, json_wrapper_column)
            );
    }
}

query pages_query(const std::vector<read_request>& requests, std::size_t bytes_max) {
    array_builder streams(type_oid::text);
    array_builder afters(type_oid::int8);
    array_builder throughs(type_oid::int8);
    array_builder keys(type_oid::text);
    array_builder events(type_oid::int8);
    array_builder bytes(type_oid::int8);
    for (const read_request& request : requests) {
        streams.add(request.stream);
        afters.add(request.after);
        throughs.add(request.through);
        keys.add(request.offsets.empty() ? request.key : std::string());
        events.add(as_limit(std::min(request.events_max, page_events_max)));
        bytes.add(as_limit(std::max<std::size_t>(request.bytes_max, 1)));
    }
    query pages(pages_statement);
    for (array_builder* column : {&streams, &afters, &throughs, &keys, &events, &bytes})
        pages.array(std::move(*column));
    pages.integer(as_limit(bytes_max)).allow_prepare();
    return pages;
}

/// A pipeline is one transaction, so the settings end with it, also behind a pooler.
awaitable<result> ask_with_index_plans(connection& db, query what, deadline_t deadline) {
    std::vector<query> both(1, index_plans_query());
    both.push_back(std::move(what));
    std::vector<result> results = co_await db.exchange(std::move(both), deadline);
    co_return std::move(results.back());
}

} // namespace

bool is_sparse(const read_request& request) noexcept {
    return !request.offsets.empty() || request.includes_kept;
}

query page_query(const read_request& request) {
    query page(page_statement);
    page.text(request.stream).integer(request.after).integer(request.through);
    page.integer(as_limit(std::min(request.events_max, page_events_max)))
        .integer(as_limit(std::max<std::size_t>(request.bytes_max, 1)));
    page.text(request.key);
    return page;
}

event_page page_of(const result& rows, const read_request& request) {
    event_page page;
    page.scanned = request.after;
    if (rows.rows() == 0) return page;
    fill_bounds(page.bounds, rows, 0, epoch_column);
    const offset_t through = std::min(request.through, page.bounds.head);
    const bool has_events = !rows.is_null(0, sequence_column);
    if (has_events) fill_events(page, rows, 0, rows.rows());
    const auto found = has_events ? rows.integer(0, found_column) : 0;
    const bool is_cut = static_cast<std::int64_t>(page.events.size()) < found;
    if (is_cut) {
        page.scanned = page.events.back().offset;
    } else if (request.events_max > 0) {
        page.scanned = std::max(request.after, through);
    }
    return page;
}

awaitable<event_page> read_page(connection& db, read_request request, deadline_t deadline) {
    query what = page_query(request);
    const result rows = co_await ask(db, std::move(what), deadline);
    co_return page_of(rows, request);
}

awaitable<std::vector<event_page>> read_pages(
    connection& db, std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
) {
    query what = pages_query(requests, bytes_max);
    auto reading =
        std::ranges::any_of(requests, is_sparse)
            ? ask_with_index_plans(db, sparse_pages_query(std::move(what), requests), deadline)
            : ask(db, std::move(what), deadline);
    const result rows = co_await std::move(reading);
    std::vector<event_page> pages;
    int first = 0;
    for (int row = 0; row < rows.rows(); ++row) {
        if (rows.is_null(row, scanned_column)) continue;
        event_page& page = pages.emplace_back();
        fill_bounds(page.bounds, rows, row, epoch_column);
        page.bounds.exists = !rows.is_null(row, epoch_column);
        page.scanned = rows.integer(row, scanned_column);
        fill_events(page, rows, first, row);
        first = row + 1;
    }
    co_return pages;
}

awaitable<latest_offsets> find_latest(connection& db, latest_request request, deadline_t deadline) {
    query what = latest_query(request);
    const result rows = co_await ask_with_index_plans(db, std::move(what), deadline);
    latest_offsets found;
    if (rows.rows() == 0) co_return found;
    fill_bounds(found.bounds, rows, 0, epoch_column);
    found.resume_key = rows.text(0, bounds_columns + 1);
    const std::string_view list = rows.bytes(0, bounds_columns);
    const char* const end = list.data() + list.size();
    for (const char* next = list.data(); next < end; ++next)
        next = std::from_chars(next, end, found.offsets.emplace_back()).ptr;
    co_return found;
}

awaitable<std::vector<std::uint32_t>> read_payload_sizes(
    connection& db, std::string stream, offset_t after, offset_t through, deadline_t deadline
) {
    query what(sizes_statement);
    what.text(stream).integer(after).integer(through);
    const result rows = co_await ask(db, std::move(what), deadline);
    std::vector<std::uint32_t> sizes;
    for (int row = 0; row < rows.rows(); ++row)
        sizes.push_back(static_cast<std::uint32_t>(rows.integer(row, 0)));
    co_return sizes;
}

awaitable<std::optional<recorded_publish>>
read_publish(connection& db, std::string stream, std::string key, deadline_t deadline) {
    query what(recorded_publish_statement);
    what.text(stream).text(key);
    const result rows = co_await ask(db, std::move(what), deadline);
    if (rows.rows() == 0) co_return std::nullopt;
    co_return recorded_publish{rows.integer(0, 0), rows.integer(0, 1), rows.text(0, 2)};
}

} // namespace streamld::store::postgres
