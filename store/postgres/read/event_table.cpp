#include "store/postgres/read/event_table.hpp"

#include "store/attributed.hpp"
#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/read/latest_finder.hpp"
#include "store/postgres/reader.hpp"
#include "store/postgres/sql_files.hpp"

#include <algorithm>
#include <charconv>
#include <cstring>
#include <utility>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr std::size_t page_events_max = 65536; // What one statement may gather.

constexpr const char* recorded_publish_statement = R"(
SELECT first, last, fingerprint
FROM streamld.idempotency
WHERE stream_id = (SELECT id FROM streamld.stream WHERE name = $1) AND token = $2)";

// A page with this many events is read with read_range.sql, if possible.
constexpr offset_t range_events_min = 1024;

// Counted from the first column of an event.
enum event_column {
    sequence_column,
    created_at_column,
    millisecond_column,
    is_snapshot_column,
    is_checked_column,
    content_type_column,
    key_column,
    payload_column,
    attributes_column,
    json_wrapper_column,
    event_columns,
};

// In the rows of a page, the event's columns follow those of the bounds.
constexpr int epoch_column = 0;
constexpr int scanned_column = bounds_columns + event_columns;

/// Copies a page's texts into one piece of memory that the page owns.
class page_arena {
public:
    page_arena(event_page& page, const result& rows, int first, int end, int base) {
        std::size_t size = 0;
        for (int row = first; row < end; ++row)
            for (const int column : {payload_column, key_column, content_type_column})
                size += rows.bytes(row, base + column).size();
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

bool is_sparse(const read_request& request) noexcept {
    return !request.offsets.empty() || request.includes_kept;
}

void copy_events(event_page& page, const result& rows, int first, int end, int base) {
    page_arena arena(page, rows, first, end, base);
    page.events.reserve(static_cast<std::size_t>(end - first));
    for (int row = first; row < end; ++row) {
        event_view& event = page.events.emplace_back();
        event.offset = rows.integer(row, base + sequence_column);
        event.created_at = rows.integer(row, base + created_at_column);
        event.millisecond = static_cast<std::int16_t>(rows.integer(row, base + millisecond_column));
        event.is_snapshot = rows.boolean(row, base + is_snapshot_column);
        event.is_checked = rows.boolean(row, base + is_checked_column);
        event.content_type = rows.is_null(row, base + content_type_column)
                                 ? default_content_type
                                 : arena.keep(rows.bytes(row, base + content_type_column));
        event.key = arena.keep(rows.bytes(row, base + key_column));
        event.payload = arena.keep(rows.bytes(row, base + payload_column));
        if (!rows.is_null(row, base + attributes_column))
            wrap_event(
                page,
                event,
                rows.bytes(row, base + attributes_column),
                rows.boolean(row, base + json_wrapper_column)
            );
    }
}

/// Returns nothing unless the next events_max events, up to `through`, all exist and fit the page.
/// The bounds come from a later snapshot than the events, so they show any trim that has removed
/// some.
awaitable<std::optional<event_page>>
read_range(connection& db, read_request request, offset_t count, deadline_t deadline) {
    std::vector<query> statements(1, index_plans_query());
    query& events = statements.emplace_back(query_file("read/read_range"));
    events.text(request.stream).integer(request.after).integer(request.after + count);
    events.integer(as_limit(request.bytes_max)).allow_prepare();
    const std::vector<read_request> only_bounds(1, {.stream = request.stream, .events_max = 0});
    statements.emplace_back(pages_query(only_bounds, 1)).allow_prepare();
    const std::vector<result> results = co_await db.exchange(std::move(statements), deadline);

    const result& rows = results.at(1);
    event_page page = page_in(results.at(2), 0, 0);
    page.scanned = std::min(request.after + count, page.bounds.head);
    const bool is_complete = rows.rows() > 0 && rows.rows() == page.scanned - request.after;
    if (!is_complete || page.bounds.horizon > request.after) co_return std::nullopt;
    copy_events(page, rows, 0, rows.rows(), 0);
    co_return page;
}

/// The number of events that read_range() should read, or 0 if it does not suit the requests.
offset_t range_length(const std::vector<read_request>& requests) noexcept {
    const read_request& first = requests.front();
    if (requests.size() > 1 || is_sparse(first) || !first.key.empty()) return 0;
    const auto events_max = static_cast<offset_t>(std::min(first.events_max, page_events_max));
    const offset_t count = std::min(first.through - first.after, events_max);
    return first.through != offset_max && count >= range_events_min ? count : 0;
}

} // namespace

void fill_events(event_page& page, const result& rows, int first, int end) {
    copy_events(page, rows, first, end, bounds_columns);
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
    query pages(query_file("read/read_pages"));
    for (array_builder* column : {&streams, &afters, &throughs, &keys, &events, &bytes})
        pages.array(std::move(*column));
    pages.integer(as_limit(bytes_max));
    return pages;
}

event_page page_in(const result& rows, int first, int last) {
    event_page page;
    fill_bounds(page.bounds, rows, last, epoch_column);
    page.bounds.exists = !rows.is_null(last, epoch_column);
    page.scanned = rows.integer(last, scanned_column);
    fill_events(page, rows, first, last);
    return page;
}

awaitable<std::vector<event_page>> read_pages(
    connection& db, std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
) {
    std::vector<event_page> pages;
    if (const offset_t count = range_length(requests); count > 0) {
        auto range = co_await read_range(db, requests.front(), count, deadline);
        if (range) pages.push_back(std::move(*range));
        if (range) co_return pages;
    }
    query what = pages_query(requests, bytes_max);
    what.allow_prepare();
    auto reading =
        std::ranges::any_of(requests, is_sparse)
            ? ask_with_index_plans(db, sparse_pages_query(std::move(what), requests), deadline)
            : ask(db, std::move(what), deadline);
    const result rows = co_await std::move(reading);
    int first = 0;
    for (int row = 0; row < rows.rows(); ++row) {
        if (rows.is_null(row, scanned_column)) continue;
        pages.push_back(page_in(rows, first, row));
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

awaitable<std::optional<recorded_publish>>
read_publish(connection& db, std::string stream, std::string key, deadline_t deadline) {
    query what(recorded_publish_statement);
    what.text(stream).text(key);
    const result rows = co_await ask(db, std::move(what), deadline);
    if (rows.rows() == 0) co_return std::nullopt;
    co_return recorded_publish{rows.integer(0, 0), rows.integer(0, 1), rows.text(0, 2)};
}

} // namespace streamld::store::postgres
