#include "store/postgres/read/event_table.hpp"

#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/read/page_builder.hpp"
#include "store/postgres/sql_files.hpp"

#include <algorithm>

namespace streamld::store::postgres {

namespace {

using boost::asio::awaitable;

constexpr std::size_t page_events_max = 65536; // What one statement may gather.

// A page with this many events is read with read_range.sql, if possible.
constexpr offset_t range_events_min = 1024;

bool is_sparse(const read_request& request) noexcept {
    return !request.offsets.empty() || request.includes_kept;
}

/// The number of events that read_range() should read, or 0 if it does not suit the requests.
offset_t range_length(const std::vector<read_request>& requests) noexcept {
    const read_request& first = requests.front();
    if (requests.size() > 1 || is_sparse(first) || !first.key.empty()) return 0;
    const auto events_max = static_cast<offset_t>(std::min(first.events_max, page_events_max));
    const offset_t count = std::min(first.through - first.after, events_max);
    return first.through != offset_max && count >= range_events_min ? count : 0;
}

/// Returns no page unless the next `count` events all exist and fit it. The bounds come from a
/// later snapshot than the events, so they show any trim that has removed some.
awaitable<std::vector<event_page>>
read_range(connection& db, read_request request, offset_t count, deadline_t deadline) {
    query events(
        query_file("read/read_range"),
        request.stream,
        request.after,
        request.after + count,
        request.bytes_max
    );
    const std::vector<read_request> only_bounds(1, {.stream = request.stream, .events_max = 0});
    query bounds = pages_query(only_bounds, 1);
    auto statements =
        pipeline_of(index_plans_query(), events.allow_prepare(), bounds.allow_prepare());
    const std::vector<result> results = co_await db.exchange(std::move(statements), deadline);

    const result& rows = results.at(1);
    std::vector<event_page> pages = pages_in(results.at(2));
    event_page& page = pages.at(0);
    page.scanned = std::min(request.after + count, page.bounds.head);
    const bool is_complete = rows.rows() > 0 && rows.rows() == page.scanned - request.after;
    if (is_complete && page.bounds.horizon <= request.after)
        add_events(page, rows);
    else
        pages.clear();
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
    if (const offset_t count = range_length(requests); count > 0)
        pages = co_await read_range(db, requests.front(), count, deadline);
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
