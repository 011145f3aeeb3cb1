#include "store/postgres/pages.hpp"

#include "store/attributed.hpp"
#include "store/postgres/queries.hpp"
#include "store/postgres/reader.hpp"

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
constexpr const char* page_begin = R"(
SELECT )" STREAMLD_BOUNDS R"(,
    e.sequence, e.created_at, e.millisecond, e.is_snapshot, e.is_validated, e.content_type, e.key, e.payload, e.attributes,
    e.has_json_wrapper, e.found
FROM )" STREAMLD_STREAMS R"( AS s
LEFT JOIN LATERAL (
    SELECT p.*, count(*) OVER () AS found, row_number() OVER before AS place, sum(size) OVER before - size AS bytes_before
    FROM (
        SELECT e.*, octet_length(payload) + coalesce(octet_length(attributes), 0) AS size)";

constexpr const char* events_in_range = R"(
        FROM streamld.event AS e
        WHERE stream_id = s.id AND ($6 = '' OR key = $6))";

// The alternative to events_in_range: looks up each of the offsets $6.
constexpr const char* events_by_offset = R"(
        FROM unnest($6) WITH ORDINALITY AS wanted (number, place)
        CROSS JOIN LATERAL (SELECT * FROM streamld.event WHERE stream_id = s.id AND sequence = wanted.number LIMIT 1) AS e
        WHERE true)";

constexpr const char* and_untrimmed = R"(
            AND sequence > greatest($2, s.horizon) AND sequence <= least($3, s.head))";

constexpr const char* and_untrimmed_or_kept = R"(
            AND sequence > greatest($2, s.floor) AND sequence <= least($3, s.head) AND CASE
                WHEN sequence > s.horizon THEN true
                WHEN key IS NULL THEN false
                WHEN sequence <= s.purged_through AND content_type = 'application/vnd.streamld.tombstone+json' THEN false
                ELSE NOT streamld.is_superseded(s.id, key, sequence, s.horizon)
            END)";

constexpr const char* page_end = R"(
        LIMIT $4 + 1
    ) AS p
    WINDOW before AS (ORDER BY p.sequence ROWS BETWEEN UNBOUNDED PRECEDING AND CURRENT ROW)
) AS e ON e.bytes_before < $5 AND e.place <= $4
WHERE s.name = $1
ORDER BY e.sequence)";

constexpr const char* pages_statement =
    R"(
SELECT epoch, head, horizon, is_closed, floor, purged_through, has_trimmed_snapshot,
    CASE WHEN is_closed AND epoch = ANY (ARRAY(
        SELECT epoch FROM )" STREAMLD_STREAMS
    R"( AS s WHERE name = ANY ($1) AND close_reason IS NOT NULL)) THEN 'abandoned' END,
    sequence, created_at, millisecond, is_snapshot, is_validated, content_type, key, payload, attributes, has_json_wrapper,
    scanned
FROM streamld.read_pages($1, $2, $3, $4, $5, $6, $7))";

// Returns the offsets as one comma-separated text, which is much cheaper than a row for each.
constexpr const char* latest_statement = R"(
SELECT )" STREAMLD_BOUNDS R"(, array_to_string(ARRAY(
    SELECT sequence
    FROM streamld.newest_per_key(s.id, greatest($2, s.floor), least($3, s.head), s.purged_through, NULL)
    WHERE cardinality($6) = 0
    UNION ALL
    SELECT e.sequence
    FROM unnest($6) AS k (key)
    CROSS JOIN LATERAL (
        SELECT sequence, content_type
        FROM streamld.event
        WHERE stream_id = s.id AND (key, sequence) <= (k.key, least($3, s.head)) AND key >= k.key
        ORDER BY key DESC, sequence DESC
        LIMIT 1) AS e
    WHERE e.sequence > greatest($2, s.floor)
        AND (e.sequence > s.purged_through OR e.content_type IS DISTINCT FROM 'application/vnd.streamld.tombstone+json')
    UNION ALL (
        SELECT sequence
        FROM streamld.event
        WHERE $5 AND stream_id = s.id AND key IS NULL
            AND sequence > greatest($2, s.horizon) AND sequence <= least($3, s.head)
        ORDER BY sequence DESC
        LIMIT 1)
    ORDER BY sequence
    LIMIT $4), ',')
FROM )" STREAMLD_STREAMS R"( AS s
WHERE s.name = $1)";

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
        std::string(page_begin) + (is_range ? events_in_range : events_by_offset) +
        (request.includes_kept ? and_untrimmed_or_kept : and_untrimmed) +
        (is_range ? " ORDER BY sequence" : " ORDER BY place") + page_end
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
    what.integer(as_limit(request.offsets_max)).boolean(request.includes_keyless);
    array_builder keys(type_oid::text);
    for (const std::string& key : request.keys)
        keys.add(key);
    what.array(std::move(keys));
    const result rows = co_await ask(db, std::move(what), deadline);
    latest_offsets found;
    if (rows.rows() == 0) co_return found;
    fill_bounds(found.bounds, rows, 0, epoch_column);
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
