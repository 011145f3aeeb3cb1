#include "store/postgres/read/event_table.hpp"

#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/read/page_builder.hpp"
#include "store/postgres/sql_files.hpp"

#include <algorithm>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr std::size_t page_events_max = 65536; // What one statement may gather.

// Pages with this many events together are read with read_ranges.sql, if possible.
constexpr offset_t range_events_min = 1024;

bool is_sparse(const read_request& request) noexcept {
    return !request.offsets.empty() || request.includes_kept;
}

/// The last sequence number that a request without a filter can get.
offset_t range_end(const read_request& request) noexcept {
    const auto events_max = static_cast<offset_t>(std::min(request.events_max, page_events_max));
    return std::clamp(request.through, request.after, request.after + events_max);
}

bool are_long_ranges(const std::vector<read_request>& requests) noexcept {
    offset_t events = 0;
    for (const read_request& request : requests) {
        if (is_sparse(request) || !request.key.empty() || request.through == offset_max)
            return false;
        events += range_end(request) - request.after;
    }
    return events >= range_events_min;
}

/// Returns no pages unless they are all complete. The bounds come from a later snapshot than the
/// events, so they show any trim or deletion that has removed some.
awaitable<std::vector<event_page>> read_ranges(
    connection& db,
    const std::vector<read_request>& requests,
    std::size_t bytes_max,
    deadline_t deadline
) {
    column_arrays<std::string_view, offset_t, offset_t> ranges;
    std::vector<read_request> only_bounds;
    for (const read_request& request : requests) {
        ranges.add_row(request.stream, request.after, range_end(request));
        only_bounds.push_back({.stream = request.stream, .events_max = 0});
        bytes_max = std::min(bytes_max, request.bytes_max);
    }
    const char* const parts = requests.size() == 1 ? ":is_single" : "";
    query events(query_file("read/read_ranges", parts), ranges, bytes_max);
    query bounds = pages_query(only_bounds, 1);
    auto statements =
        pipeline_of(index_plans_query(), events.allow_prepare(), bounds.allow_prepare());
    const std::vector<result> results = co_await db.exchange(std::move(statements), deadline);

    std::vector<event_page> pages = pages_in(results.at(2));
    add_ranges(pages, results.at(1));
    for (std::size_t i = 0; i < requests.size(); ++i) {
        const read_request& request = requests[i];
        event_page& page = pages.at(i);
        const offset_t after = std::max(request.after, page.bounds.horizon);
        page.scanned = std::min(range_end(request), page.bounds.head);
        std::erase_if(page.events, [after](const event_view& each) {
            return each.offset <= after;
        });
        // A trim can leave room for events after the range.
        const bool may_end = after == request.after || range_end(request) == request.through;
        const offset_t expected = std::max<offset_t>(page.scanned - after, 0);
        if (!may_end || page.scanned <= request.after || std::ssize(page.events) != expected)
            co_return std::vector<event_page>();
    }
    co_return pages;
}

/// Consecutive offsets form a run, which costs one index lookup. A table's runs come from its walk.
std::vector<std::pair<offset_t, offset_t>> runs_of(const read_request& request) {
    if (request.table_keys_max > 0) return {};
    if (request.offsets.empty()) return {{1, request.through}};
    std::vector<std::pair<offset_t, offset_t>> runs;
    for (const offset_t offset : request.offsets) {
        if (offset <= request.after) continue;
        if (runs.empty() || runs.back().second != offset - 1) runs.emplace_back(offset, offset);
        runs.back().second = offset;
    }
    return runs;
}

/// Extends pages_query() to requests with `offsets`, `includes_kept` or `table_keys_max`.
query sparse_pages_query(query pages, const std::vector<read_request>& requests) {
    column_arrays<bool, std::size_t, std::int32_t, std::int32_t> options;
    column_arrays<offset_t, offset_t> runs;
    std::int32_t last_run = 0;
    bool has_table = false;
    bool has_key = false;
    for (const read_request& request : requests) {
        const std::int32_t first_run = last_run + 1;
        for (const auto& [first, last] : runs_of(request)) {
            runs.add_row(first, last);
            ++last_run;
        }
        options.add_row(request.includes_kept, request.table_keys_max, first_run, last_run);
        has_table |= request.table_keys_max > 0;
        has_key |= !request.key.empty();
    }
    pages.bind(options, runs);
    const auto parts = std::string(has_table ? ":has_table " : "") + (has_key ? ":has_key" : "");
    pages.set_sql(query_file("read/read_sparse_pages", parts));
    return pages;
}

} // namespace

query pages_query(const std::vector<read_request>& requests, std::size_t bytes_max) {
    column_arrays<std::string_view, offset_t, offset_t, std::string_view, std::size_t, std::size_t>
        pages;
    for (const read_request& request : requests)
        pages.add_row(
            request.stream,
            request.after,
            request.through,
            request.offsets.empty() ? request.key : std::string_view(),
            std::min(request.events_max, page_events_max),
            std::max<std::size_t>(request.bytes_max, 1)
        );
    return query(query_file("read/read_pages"), pages, bytes_max);
}

awaitable<std::vector<event_page>> read_pages(
    connection& db,
    restore_detector& restores,
    std::vector<read_request> requests,
    std::size_t bytes_max,
    deadline_t deadline
) {
    std::vector<event_page> pages;
    if (are_long_ranges(requests)) pages = co_await read_ranges(db, requests, bytes_max, deadline);
    if (pages.empty()) {
        query select = pages_query(requests, bytes_max);
        select.allow_prepare();
        auto reading = std::ranges::any_of(requests, is_sparse)
                           ? ask_with_index_plans(
                                 db, sparse_pages_query(std::move(select), requests), deadline
                             )
                           : ask(db, std::move(select), deadline);
        const result rows = co_await std::move(reading);
        pages = pages_in(rows);
    }
    for (std::size_t i = 0; i < pages.size(); ++i)
        restores.observe(requests[i].stream, pages[i].bounds.head, pages[i].bounds.is_closed);
    co_return pages;
}

awaitable<std::optional<recorded_publish>>
find_publish(connection& db, std::string stream, std::string key, deadline_t deadline) {
    constexpr const char* sql = R"(
        SELECT first, last, fingerprint
        FROM streamld.idempotency
        WHERE stream_id = (SELECT id FROM streamld.stream WHERE name = $1) AND token = $2)";
    const result rows = co_await ask(db, query(sql, stream, key), deadline);
    co_return rows.first<recorded_publish>();
}

} // namespace streamld::store::postgres
