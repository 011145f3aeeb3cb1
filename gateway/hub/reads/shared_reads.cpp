#include "hub/reads/shared_reads.hpp"

#include "hub/event_filter.hpp"

namespace streamld {

namespace {

store::read_request store_request(const page_request& wanted, read_size size) {
    store::read_request request{
        wanted.stream, wanted.after, wanted.through, size.events_max, size.bytes_max, wanted.key};
    // Without envelopes, the limit of bytes is enough.
    if (wanted.format.content != frame_content::payload)
        request.events_max = halved(request.events_max, wanted.halvings);
    request.bytes_max = halved(request.bytes_max, wanted.halvings);
    request.includes_kept = wanted.includes_kept;
    return request;
}

} // namespace

boost::asio::awaitable<store::stream_bounds> shared_reads::bounds(const std::string& stream) {
    return bounds_.join_next(stream, queue_.bounds(stream));
}

boost::asio::awaitable<page_ptr> shared_reads::page(const page_request& wanted) {
    const bool is_log = wanted.mode == read_mode::all && !wanted.includes_kept;
    return pages_.join_running(
        wanted, is_log ? sequential_page(wanted) : fresh_page(wanted, full_page_)
    );
}

boost::asio::awaitable<page_ptr> shared_reads::sequential_page(page_request wanted) {
    store::read_request request = store_request(wanted, full_page_);
    const history_page read = co_await ahead_.read(std::move(request));
    co_return encode(wanted, read.source->bounds, read.events, read.scanned);
}

boost::asio::awaitable<page_ptr> shared_reads::fresh_page(page_request wanted, read_size size) {
    store::read_request request = store_request(wanted, size);
    const auto keys = wanted.format.view ? wanted.format.view->keys : std::vector<std::string>();
    auto reading =
        wanted.mode == read_mode::all
            ? queue_.read(std::move(request), read_lane::history)
            : latest_.read(std::move(request), wanted.mode == read_mode::conflated, keys);
    const store::event_page read = co_await std::move(reading);
    co_return encode(wanted, read);
}

boost::asio::awaitable<page_ptr> shared_reads::live_page(page_request wanted) {
    store::read_request request = store_request(wanted, full_page_);
    const store::event_page read = co_await queue_.read(std::move(request), read_lane::live);
    co_return encode(wanted, read);
}

page_ptr shared_reads::encode(const page_request& wanted, const store::event_page& read) const {
    return encode(wanted, read.bounds, read.events, read.scanned);
}

page_ptr shared_reads::encode(
    const page_request& wanted,
    const store::stream_bounds& bounds,
    std::span<const store::event_view> events,
    offset_t scanned
) const {
    auto page = std::make_shared<frame_page>();
    page->bounds = bounds;
    page->scanned = scanned;
    page->readers = std::max<std::size_t>(pages_.waiters(wanted), 1);
    page->events_read = events.size();
    if (!events.empty()) {
        block_builder builder{wanted.stream, bounds.epoch, wanted.format};
        const bool is_table = wanted.mode == read_mode::table;
        if (is_table) builder.set_latest_through(wanted.through);
        const view_options* const view = wanted.format.view.get();
        row_numbers rows(limits_.row_bytes_max);
        filter_batch batch({rows, wanted.stream, is_table}, events);
        event_filter filter;
        for (std::size_t i = 0; i < events.size(); ++i) {
            if (view == nullptr)
                builder.add(events[i]);
            else if (const auto visible = filter.apply(*view, batch, i))
                builder.add(*visible);
        }
        if (builder.size() > 0) page->block = builder.finish({});
    }
    return page;
}

} // namespace streamld
