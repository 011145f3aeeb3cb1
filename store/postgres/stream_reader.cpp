#include "store/postgres/stream_reader.hpp"

#include "store/postgres/deletion.hpp"
#include "store/postgres/read/event_table.hpp"
#include "store/postgres/reader.hpp"

#include <utility>

namespace streamld::store::postgres {

using boost::asio::awaitable;

awaitable<std::vector<event_page>> stream_reader::read_several(
    connection& db, std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
) {
    auto pages = co_await read_pages(db, requests, bytes_max, deadline);
    for (std::size_t i = 0; i < pages.size(); ++i)
        restores_.observe(requests[i].stream, pages[i].bounds.head, pages[i].bounds.is_closed);
    co_return pages;
}

awaitable<event_page> stream_reader::read(read_request request, deadline_t deadline) {
    std::vector<read_request> single(1, request);
    auto pages = co_await read_together(std::move(single), request.bytes_max, deadline);
    co_return std::move(pages.at(0));
}

awaitable<std::vector<event_page>> stream_reader::read_together(
    std::vector<read_request> requests, std::size_t bytes_max, deadline_t deadline
) {
    std::vector<event_page> pages;
    if (requests.empty()) co_return pages;
    auto work = [this, requests = std::move(requests), bytes_max, deadline](connection& db) {
        return read_several(db, requests, bytes_max, deadline);
    };
    pages = co_await lane_.look_up<std::vector<event_page>>(std::move(work), deadline);
    co_return pages;
}

awaitable<position>
stream_reader::locate(std::string stream, start_point start, std::string key, deadline_t deadline) {
    position found =
        co_await lane_.run_read<&locate_start>(deadline, stream, start, std::move(key));
    if (found.info.bounds.exists) co_return found;
    found.info.bounds = co_await missing(stream, deadline);
    if (start.kind != start_kind::after) found.after = found.info.bounds.head;
    co_return found;
}

awaitable<found_moments> stream_reader::find_moments(
    std::string stream, std::vector<std::int64_t> moments, deadline_t deadline
) {
    auto found =
        co_await lane_.run_read<&postgres::find_moments>(deadline, stream, std::move(moments));
    if (!found.bounds.exists) found.bounds = co_await missing(stream, deadline);
    co_return found;
}

awaitable<latest_offsets> stream_reader::find_latest(latest_request request, deadline_t deadline) {
    auto found = co_await lane_.run_read<&postgres::find_latest>(deadline, request);
    if (!found.bounds.exists) found.bounds = co_await missing(request.stream, deadline);
    co_return found;
}

awaitable<stream_bounds> stream_reader::missing(std::string stream, deadline_t deadline) {
    return lane_.run_read<&bounds_of_missing>(deadline, std::move(stream));
}

} // namespace streamld::store::postgres
