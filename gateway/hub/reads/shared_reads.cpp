#include "hub/reads/shared_reads.hpp"

#include "hub/views/event_filter.hpp"

namespace streamld {

namespace {

store::read_request store_request(const page_request& wanted, read_size size) {
    store::read_request request{
        wanted.stream, wanted.after, wanted.through, size.events_max, size.bytes_max, wanted.key};
    request.includes_kept = wanted.includes_kept;
    return request;
}

read_size scaled_size(const page_request& wanted, read_size size) noexcept {
    // Without envelopes, the limit of bytes is enough.
    if (wanted.format.content != frame_content::payload)
        size.events_max = wanted.scale.of(size.events_max);
    return {size.events_max, wanted.scale.of(size.bytes_max)};
}

} // namespace

boost::asio::awaitable<store::stream_bounds> shared_reads::bounds(const std::string& stream) {
    return bounds_.join_next(stream, queue_.bounds(stream));
}

boost::asio::awaitable<page_ptr> shared_reads::page(const page_request& wanted) {
    return pages_.join_running(wanted, read_page(wanted));
}

boost::asio::awaitable<page_ptr> shared_reads::read_page(page_request wanted) {
    const auto room = allowance_.reserve_page(wanted.scale);
    const read_size size = room ? full_page_ : scaled_size(wanted, full_page_);
    history_page read;
    if (wanted.mode == read_mode::all && !wanted.includes_kept) {
        store::read_request request = store_request(wanted, size);
        read = co_await ahead_.read(std::move(request));
    } else {
        store::event_page events = co_await read_events(wanted, size);
        read = whole_page(std::move(events));
    }
    const auto page = encode(wanted, read.source->bounds, read.events, read.scanned);
    page->is_whole = room || wanted.scale.halvings == 0;
    co_return page;
}

boost::asio::awaitable<page_ptr> shared_reads::fresh_page(page_request wanted, read_size size) {
    const store::event_page read = co_await read_events(wanted, size);
    co_return encode(wanted, read);
}

boost::asio::awaitable<store::event_page>
shared_reads::read_events(const page_request& wanted, read_size size) {
    store::read_request request = store_request(wanted, size);
    if (wanted.mode == read_mode::all) return queue_.read(std::move(request), read_lane::history);
    const auto keys = key_selection::of(wanted.format.view.get());
    return latest_.read(std::move(request), wanted.mode == read_mode::conflated, keys);
}

boost::asio::awaitable<page_ptr> shared_reads::live_page(page_request wanted) {
    store::read_request request = store_request(wanted, full_page_);
    const store::event_page read = co_await queue_.read(std::move(request), read_lane::live);
    co_return encode(wanted, read);
}

page_ptr shared_reads::encode(const page_request& wanted, const store::event_page& read) const {
    return encode(wanted, read.bounds, read.events, read.scanned);
}

std::shared_ptr<frame_page> shared_reads::encode(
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
