#include "hub/reads/read_ahead.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

using boost::asio::awaitable;

constexpr std::chrono::milliseconds read_ahead_pause_max{50};
constexpr std::size_t tracked_scans_max = 64;
constexpr std::size_t pages_ahead_max = 8; // In one call.

/// Removes one page from the front of `unread`.
history_page take_page(history_page& unread, const store::read_request& request) {
    std::size_t count = 0;
    bool is_full = false;
    for (std::size_t bytes = 0; !is_full && count < unread.events.size();) {
        if (unread.events[count].offset > request.through) break;
        bytes += unread.events[count].payload.size() + unread.events[count].key.size();
        is_full = ++count == request.events_max || bytes >= request.bytes_max;
    }
    history_page page{unread.source, unread.events.first(count)};
    unread.events = unread.events.subspan(count);
    page.scanned = is_full && !unread.events.empty()
                       ? page.events.back().offset
                       : std::min(unread.scanned, std::max(request.through, request.after));
    return page;
}

} // namespace

history_page whole_page(store::event_page read) {
    const auto source = std::make_shared<const store::event_page>(std::move(read));
    return {source, source->events, source->scanned};
}

awaitable<history_page> read_ahead::read(store::read_request request) {
    expire();
    const std::uint64_t generation = generation_;
    const auto known = std::ranges::find_if(scans_, [&](const scan& each) {
        return each.position == request.after && each.stream == request.stream &&
               each.key == request.key;
    });
    scan reader{request.stream, request.key};
    if (known != scans_.end()) {
        reader = std::move(*known);
        scans_.erase(known);
        if (!reader.share) reserve(reader);
    }
    if (reader.unread.events.empty()) co_await refill(reader, request);

    history_page page = take_page(reader.unread, request);
    const store::offset_t end = std::min(request.through, page.source->bounds.head);
    if (page.events.empty() || page.scanned >= end || generation != generation_) co_return page;
    if (reader.share && !reader.next.is_started() && reader.unread.scanned < end) {
        request.after = reader.unread.scanned;
        request.through = end;
        // The store is fastest if the number of events limits a call, and not their bytes.
        if (page.events.size() < request.events_max && !reader.unread.events.empty())
            request.events_max = page.events.size() - page.events.size() / 8;
        start_fetch(reader, std::move(request));
    }
    if (reader.unread.events.empty()) reader.unread = {};
    reader.position = page.scanned;
    reader.served_at = std::chrono::steady_clock::now();
    if (scans_.size() == tracked_scans_max) scans_.pop_front();
    scans_.push_back(std::move(reader));
    co_return page;
}

/// A reader holds two calls. If the longest ones do not fit, it leaves some room for others.
void read_ahead::reserve(scan& reader) {
    const std::size_t room = allowance_.free_bytes(history_use::stream) / (2 * page_bytes_);
    reader.pages_max = room < pages_ahead_max ? room - room / 4 : pages_ahead_max;
    if (reader.pages_max < 2) return;
    reader.share = std::make_shared<history_allowance::share>(
        allowance_, history_use::stream, 2 * reader.pages_max * page_bytes_
    );
}

awaitable<void> read_ahead::refill(scan& reader, store::read_request request) {
    if (!reader.share) {
        store::event_page page = co_await queue_.read(std::move(request), read_lane::history);
        reader.unread = whole_page(std::move(page));
        co_return;
    }
    if (!reader.next.is_started()) start_fetch(reader, std::move(request));
    store::event_page page = co_await reader.next.take();
    // A call ends with the event that reaches its limit, and that event can be large.
    const std::size_t excess = page.events.empty() ? 0 : page.events.back().payload.size();
    reader.share->resize(2 * (reader.pages_max * page_bytes_ + excess));
    reader.unread = whole_page(std::move(page));
}

/// The calls grow in steps, so a reader that stops early wastes little.
void read_ahead::start_fetch(scan& reader, store::read_request request) {
    reader.pages = std::min(2 * reader.pages, reader.pages_max);
    request.events_max *= reader.pages;
    request.bytes_max *= reader.pages;
    reader.next.start(queue_, queue_.read_alone(std::move(request)), reader.share);
}

void read_ahead::expire() noexcept {
    const auto now = std::chrono::steady_clock::now();
    while (!scans_.empty() && scans_.front().served_at + read_ahead_pause_max < now)
        scans_.pop_front();
}

void read_ahead::clear() noexcept {
    ++generation_;
    scans_.clear();
}

} // namespace streamld
