#include "hub/pattern/slice_read_ahead.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

// A stream's read costs as much as many events, so a slice should have several of each stream.
constexpr std::size_t events_per_stream = 8;
constexpr std::size_t slice_pages_min = 8;
constexpr std::size_t slice_pages_max = 32;
constexpr std::size_t slice_bytes_per_event = 320; // Without the payload.
constexpr std::chrono::seconds slice_lifetime{4};  // From the read, and again from the first use.

std::size_t memory_of(const journal_slice& slice) noexcept {
    std::size_t bytes = sizeof slice;
    for (const journal_slice::piece& piece : slice.pieces) {
        bytes += slice_bytes_per_event - sizeof(store::event_view);
        for (const store::event_view& event : piece.events)
            bytes += sizeof event + stored_bytes(event);
    }
    return bytes;
}

struct long_slice {
    journal_slice take_page(const hub_limits& limits);

    journal_slice slice;
    bool was_slow = false; // A longer read could time out.
    std::size_t taken = 0; // The number of pieces that earlier pages had.
};

journal_slice long_slice::take_page(const hub_limits& limits) {
    journal_place position;
    journal_slice page{.verdict = slice.verdict, .head = slice.head};
    page.is_outdated = slice.is_outdated;
    page.pieces.reserve(std::min(slice.pieces.size() - taken, limits.page_events_max));
    std::size_t items = 0;
    std::size_t size = 0;
    const auto has_room = [&] {
        return items < limits.page_events_max && size < limits.page_bytes_max;
    };
    while (taken < slice.pieces.size() && has_room()) {
        journal_slice::piece& piece = slice.pieces[taken];
        std::size_t count = 0;
        for (; count < piece.events.size() && has_room(); ++count, ++items)
            size += stored_bytes(piece.events[count]);
        items += count == 0 ? 1 : 0;
        position = {piece.entry.position};
        if (count == piece.events.size()) {
            page.pieces.push_back(std::move(piece));
            ++taken;
        } else {
            page.pieces.push_back({piece.entry, piece.page, piece.events.first(count)});
            position.sequence = piece.entry.after = piece.events[count - 1].offset;
            piece.events = piece.events.subspan(count);
        }
    }
    page.is_continued = taken < slice.pieces.size();
    page.scanned = page.is_continued ? position : slice.scanned;
    return page;
}

/// Returns `share` as the owner of a long_slice.
boost::asio::awaitable<std::unique_ptr<history_allowance::share>> read_long_slice(
    read_queue& queue,
    std::unique_ptr<history_allowance::share> share,
    slice_request wanted,
    std::size_t pages
) {
    const auto began = std::chrono::steady_clock::now();
    const read_queue::slot engine = co_await queue.take_slot();
    hub_limits limits = queue.limits_for(engine);
    limits.page_events_max *= pages;
    limits.page_bytes_max *= pages;
    journal_slice slice = co_await read_slice(*engine, limits, std::move(wanted));
    share->resize(std::max(share->bytes(), memory_of(slice)));
    const auto read = std::make_shared<long_slice>(std::move(slice), queue.is_slow(began));
    share->keep(read, slice_lifetime);
    co_return share;
}

} // namespace

boost::asio::awaitable<std::optional<journal_slice>> slice_read_ahead::read(slice_request wanted) {
    if (is_idle()) start(wanted, slice_pages_min);
    if (is_idle()) co_return std::nullopt;
    const bool is_new = !current_;
    if (is_new) current_ = co_await next_.take();
    const auto held = current_->content<long_slice>();
    if (!held) {
        current_.reset();
        next_ = {};
        co_return std::nullopt;
    }
    if (is_new) current_->keep(held, slice_lifetime);

    const journal_slice& slice = held->slice;
    const journal_place end{std::min(wanted.through, slice.head)};
    if (is_new && slice.verdict == store::verdict::resolvable && slice.scanned < end) {
        wanted.from.place = slice.scanned;
        wanted.event_bytes = slice.mean_event_bytes();
        const std::size_t events = held->was_slow ? 0 : events_per_stream * slice.reads;
        const std::size_t pages = events / events_per_page(hub_.limits(), wanted);
        start(std::move(wanted), std::clamp(pages, slice_pages_min, slice_pages_max));
    }
    journal_slice page = held->take_page(hub_.limits());
    position_ = page.scanned;
    if (!page.is_continued) current_.reset();
    co_return page;
}

/// A slice takes at most half of what is free.
void slice_read_ahead::start(slice_request wanted, std::size_t pages) {
    const hub_limits& limits = hub_.limits();
    const std::size_t page_bytes =
        limits.page_bytes_max + limits.page_events_max * slice_bytes_per_event;
    pages = std::min(pages, hub_.allowance.free_bytes(history_use::pattern) / 2 / page_bytes);
    if (pages < 2 || wanted.event_bytes > limits.page_bytes_max) return;
    auto share = std::make_unique<history_allowance::share>(
        hub_.allowance, history_use::pattern, pages * page_bytes
    );
    next_.start(
        hub_.queue, read_long_slice(hub_.queue, std::move(share), std::move(wanted), pages)
    );
}

} // namespace streamld
