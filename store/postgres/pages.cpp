#include "store/postgres/pages.hpp"

#include "store/postgres/queries.hpp"
#include "store/postgres/reader.hpp"

#include <algorithm>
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
// `millisecond` is that of `otherwise` where the schema lacks its addition.
constexpr const char* page_begin = R"(
SELECT
    s.epoch, s.head, s.horizon, s.is_closed,
    e.sequence, e.created_at, e.millisecond, e.is_snapshot, e.is_checked, e.content_type, e.key, e.payload,
    e.found
FROM (SELECT NULL::smallint AS millisecond) AS otherwise
CROSS JOIN )" STREAMLD_STREAMS R"( AS s
LEFT JOIN LATERAL (
    SELECT
        p.sequence, p.created_at, p.millisecond, p.is_snapshot, p.is_checked, p.content_type, p.key, p.payload,
        count(*) OVER () AS found,
        row_number() OVER before AS place,
        sum(octet_length(p.payload)) OVER before - octet_length(p.payload) AS bytes_before
    FROM ()";

constexpr const char* events_in_range = R"(
        SELECT sequence, created_at, millisecond, is_snapshot, is_checked, content_type, key, payload
        FROM streamld.event
        WHERE stream_id = s.id AND ($6 = '' OR key = $6)
            AND sequence > greatest($2, s.horizon) AND sequence <= least($3, s.head)
        ORDER BY sequence)";

// In its place: only the events $6, each looked up by itself.
constexpr const char* events_by_offset = R"(
        SELECT one.*
        FROM unnest($6) WITH ORDINALITY AS wanted (sequence, place)
        CROSS JOIN LATERAL (
            SELECT sequence, created_at, millisecond, is_snapshot, is_checked, content_type, key, payload
            FROM streamld.event
            WHERE stream_id = s.id AND sequence = wanted.sequence
            LIMIT 1
        ) AS one
        WHERE wanted.sequence > greatest($2, s.horizon) AND wanted.sequence <= least($3, s.head)
        ORDER BY wanted.place)";

constexpr const char* page_end = R"(
        LIMIT $4 + 1
    ) AS p
    WINDOW before AS (ORDER BY p.sequence ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW)
) AS e ON e.bytes_before < $5 AND e.place <= $4
WHERE s.name = $1
ORDER BY e.sequence)";

constexpr const char* pages_statement = R"(
SELECT
    epoch, head, horizon, is_closed,
    sequence, created_at, millisecond, is_snapshot, is_checked, content_type, key, payload,
    scanned
FROM streamld.gateway_read($1, $2, $3, $4, $5, $6, $7))";

// A row for each offset, and at least one.
constexpr const char* latest_statement = R"(
SELECT s.epoch, s.head, s.horizon, s.is_closed, l.sequence
FROM )" STREAMLD_STREAMS R"( AS s
LEFT JOIN streamld.gateway_latest(s.id, greatest($2, s.horizon), least($3, s.head)) AS l (sequence) ON $4 > 0
WHERE s.name = $1
ORDER BY l.sequence
LIMIT greatest($4, 1))";

// The length of a compressed payload, or of one that is kept elsewhere, stands in its row.
constexpr const char* sizes_statement = R"(
SELECT e.size
FROM streamld.stream AS s
CROSS JOIN LATERAL (
    SELECT sequence, octet_length(payload) AS size
    FROM streamld.event
    WHERE stream_id = s.id AND sequence > greatest($2, s.horizon) AND sequence <= least($3, s.head)
    ORDER BY sequence
    LIMIT greatest($3 - $2, 0)
) AS e
WHERE s.name = $1
ORDER BY e.sequence)";

// Columns of a page's rows behind those of the bounds.
enum page_column {
    epoch_column,
    head_column,
    horizon_column,
    is_closed_column,
    sequence_column,
    created_at_column,
    millisecond_column,
    is_snapshot_column,
    is_checked_column,
    content_type_column,
    key_column,
    payload_column,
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
        keys.add(request.key);
        events.add(as_limit(std::min(request.events_max, page_events_max)));
        bytes.add(as_limit(std::max<std::size_t>(request.bytes_max, 1)));
    }
    query pages(pages_statement);
    for (array_builder* column : {&streams, &afters, &throughs, &keys, &events, &bytes})
        pages.array(std::move(*column));
    pages.integer(as_limit(bytes_max));
    return pages;
}

} // namespace

query page_query(const read_request& request) {
    const bool is_range = request.offsets.empty();
    query page(
        std::string(page_begin) + (is_range ? events_in_range : events_by_offset) + page_end
    );
    page.text(request.stream).integer(request.after).integer(request.through);
    page.integer(as_limit(std::min(request.events_max, page_events_max)))
        .integer(as_limit(std::max<std::size_t>(request.bytes_max, 1)));
    if (is_range) {
        page.text(request.key);
    } else {
        array_builder offsets(type_oid::int8);
        for (const offset_t offset : request.offsets)
            if (offset > request.after) offsets.add(offset);
        page.array(std::move(offsets));
    }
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
    const result rows = co_await ask(db, std::move(what), deadline);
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
    query what(latest_statement);
    what.text(request.stream).integer(request.after).integer(request.through);
    what.integer(as_limit(request.offsets_max));
    const result rows = co_await ask(db, std::move(what), deadline);
    latest_offsets found;
    if (rows.rows() > 0) fill_bounds(found.bounds, rows, 0, epoch_column);
    for (int row = 0; row < rows.rows() && !rows.is_null(row, sequence_column); ++row)
        found.offsets.push_back(rows.integer(row, sequence_column));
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

} // namespace streamld::store::postgres
