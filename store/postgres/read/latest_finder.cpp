#include "store/postgres/read/latest_finder.hpp"

#include "store/postgres/libpq/index_plans.hpp"
#include "store/postgres/sql_files.hpp"
#include "store/postgres/stream_table.hpp"

#include <charconv>

namespace streamld::store::postgres {

namespace {

/// Returns a text that is greater than every key with this prefix, and less than all later keys.
std::string text_after_prefix(std::string prefix) {
    while (prefix.size() <= name_bytes_max)
        prefix += "\U0010FFFF";
    return prefix;
}

} // namespace

boost::asio::awaitable<latest_offsets>
find_latest(connection& db, latest_request request, deadline_t deadline) {
    struct latest_row {
        bounds_row bounds;
        std::string_view offsets; // Separated by commas, which is much cheaper than a row for each.
        std::string_view resume_key;
        offset_t after = 0;
    };

    std::string upper_key = std::move(request.resume_key);
    if (upper_key.empty() && !request.key_prefix.empty())
        upper_key = text_after_prefix(request.key_prefix);
    query search(query_file("read/find_latest", upper_key.empty() ? "" : ":has_upper_key"));
    search.bind(request.stream, request.after, request.through, request.offsets_max);
    search.bind(request.includes_keyless, request.keys, request.step_keys_max, upper_key);
    search.bind(request.key_prefix, request.recent_events_max);
    const result rows = co_await ask_with_index_plans(db, std::move(search), deadline);
    const latest_row row = rows.first<latest_row>().value_or(latest_row());
    latest_offsets found;
    found.bounds = co_await bounds_or_deletion(db, row.bounds, request.stream, deadline);
    found.resume_key = row.resume_key;
    found.after = row.after;
    const char* const end = row.offsets.data() + row.offsets.size();
    for (const char* next = row.offsets.data(); next < end; ++next)
        next = std::from_chars(next, end, found.offsets.emplace_back()).ptr;
    co_return found;
}

} // namespace streamld::store::postgres
