#include "hub/live/tail_follower.hpp"

#include <boost/asio/post.hpp>
#include <boost/scope_exit.hpp>

namespace streamld {

namespace {

bool is_behind(const stream_tail& tail) {
    return tail.notified_head > tail.view().last ||
           (tail.is_end_notified && !tail.bounds.is_closed);
}

block_ptr encode_input(const stream_tail& tail, const store::event_page& page, offset_t after) {
    block_builder builder{tail.stream(), page.bounds.epoch, tail.format().input()};
    for (const store::event_view& event : page.events)
        if (event.offset > after) builder.add(event);
    return builder.finish({});
}

} // namespace

/// A tail, and its state before the follower began to read.
struct tail_follower::lagging_tail {
    std::weak_ptr<stream_tail> tail;
    offset_t last = 0;
    std::size_t notifications = 0;
};

/// The events of a notification, which the first view of the stream prepares for the others.
struct tail_follower::view_input {
    block_ptr block;
    std::optional<filter_batch> events;
};

/// A tail holds the frames of one epoch. Any other epoch invalidates all tails of the stream. That
/// is safe even if the other epoch is the older one, because their readers then ask the store.
bool tail_follower::check_epoch(const stream_tail& tail, std::string_view epoch) {
    if (tail.is_valid() && !tail.bounds.epoch.empty() && tail.bounds.epoch != epoch)
        invalidate(tail.stream());
    return tail.is_valid();
}

void tail_follower::invalidate(const std::string& stream) {
    reads_.forget_running_pages();
    for (const auto& [format, tail] : tails_.of(stream))
        tail->invalidate();
}

void tail_follower::on_restore() {
    reads_.forget_running_pages();
    tails_.for_each(&stream_tail::invalidate);
}

bool tail_follower::update_bounds(stream_tail& tail, const store::stream_bounds& bounds) {
    // A deleted stream has no epoch, so only a lower head reveals that it has been restored.
    if (tail.is_valid() && tail.bounds.epoch.empty() && bounds.head < tail.bounds.head)
        invalidate(tail.stream());
    if (!check_epoch(tail, bounds.epoch)) return false;
    const store::stream_bounds previous = std::exchange(tail.bounds, bounds);
    if (previous.epoch == bounds.epoch) {
        // Reads can finish out of order, and these values never decrease.
        tail.bounds.head = std::max(previous.head, bounds.head);
        tail.bounds.horizon = std::max(previous.horizon, bounds.horizon);
        tail.bounds.is_closed |= previous.is_closed;
        tail.bounds.is_abandoned |= previous.is_abandoned;
    }
    if (tail.place(bounds.head) == tail_change::hole) request_read(tail, bounds.head);
    if (tail.bounds.is_closed && !previous.is_closed) tail.notify_all();
    return true;
}

page_request
next_page(const stream_tail& tail, const cursor& reader, std::string key, offset_t round_end) {
    page_request wanted{
        tail.stream(), tail.format(), reader.position(), reader.through(), std::move(key)};
    wanted.includes_kept = reader.reads_table();
    if (reader.is_among_latest()) {
        wanted.mode = read_mode::table;
        wanted.through = reader.latest_through();
    } else if (tail.timer) {
        wanted.mode = read_mode::conflated;
        wanted.through = std::max({round_end, reader.complete_at(), reader.position()});
    }
    return wanted;
}

boost::asio::awaitable<page_ptr> tail_follower::catch_up(stream_tail& tail, page_request wanted) {
    const bool is_whole =
        wanted.key.empty() && wanted.mode == read_mode::all && !wanted.format.view;
    // The page ends where the cached frames begin.
    const tail_view cached = tail.view();
    if (is_whole && cached.first <= cached.last && wanted.after < cached.first - 1)
        wanted.through = std::min(wanted.through, cached.first - 1);
    const page_ptr page = co_await reads_.page(wanted);
    const block_ptr& block = page->block;
    const bool is_dense = is_whole && block && block->first() > page->bounds.horizon;
    // Each reader of a shared page offers it, and the tail refuses a block that it has.
    if (update_bounds(tail, page->bounds) && is_dense && cache_.has_room(block->memory()))
        if (!tail.prepend(block) && tail.extend(block) == tail_change::extended) tail.notify_all();
    co_return page;
}

/// A notification has no epoch, so only a read can show whether `head` belongs to this tail.
void tail_follower::request_read(stream_tail& tail, offset_t head, bool is_closed) {
    if (!tail.is_valid()) return;
    tail.notified_head = std::max(tail.notified_head, head);
    tail.is_end_notified |= is_closed;
    ++tail.notifications;
    const tail_input input{tail.stream(), tail.format().input()};
    if (running_.insert(input).second) reads_.queue().jobs().spawn("follow", follow(input));
}

void tail_follower::on_commit(const block_ptr& block) {
    const auto& tails = tails_.of(block->stream());
    if (block->format().how == framing::stored) {
        filter_batch events({rows_, block->stream()}, *block);
        for (const auto& [format, tail] : tails)
            if (format.view) add_block(*tail, block, &events);
    } else if (const auto at = tails.find(block->format()); at != tails.end()) {
        add_block(*at->second, block, nullptr);
    }
}

void tail_follower::add_block(stream_tail& tail, const block_ptr& block, filter_batch* events) {
    if (!check_epoch(tail, block->epoch())) return;
    const offset_t last = tail.view().last;
    switch (tail.extend(block, events)) {
    case tail_change::extended:
        if (tail.bounds.epoch.empty()) {
            // The stream was created after its readers subscribed.
            tail.bounds.exists = true;
            tail.bounds.epoch = block->epoch();
        }
        tail.notify_extended(last);
        break;
    case tail_change::hole:
        request_read(tail, block->last());
        break;
    case tail_change::known:
        break;
    }
}

void tail_follower::on_notification(const store::store_observer::grown_stream& grown) {
    if (grown.is_deleted) return invalidate(grown.stream);
    view_input for_views;
    for (const auto& [format, kept] : tails_.of(grown.stream)) {
        stream_tail& tail = *kept;
        if (grown.page && !check_epoch(tail, grown.page->bounds.epoch)) continue;
        const bool has_news = !tail.view().is_placed || grown.head > tail.view().last ||
                              (grown.is_closed && !tail.bounds.is_closed);
        if (!has_news || (grown.page && add_page(tail, *grown.page, for_views))) continue;
        request_read(tail, grown.head, grown.is_closed);
    }
}

/// False if the page does not continue the tail.
bool tail_follower::add_page(
    stream_tail& tail, const store::event_page& page, view_input& for_views
) {
    const tail_view seen = tail.view();
    // The page can only report that the stream was closed.
    if (seen.is_placed && page.bounds.head <= seen.last) return update_bounds(tail, page.bounds);
    const bool fits = seen.is_placed && !page.events.empty() &&
                      page.bounds.epoch == tail.bounds.epoch &&
                      page.events.front().offset <= seen.last + 1;
    if (!fits) return false;
    if (tail.format().view) {
        if (!for_views.block) {
            for_views.block = encode_input(tail, page, 0);
            for_views.events.emplace(filter_batch::origin{rows_, tail.stream()}, page.events);
        }
        tail.extend(for_views.block, &*for_views.events);
    } else if (!running_.contains({tail.stream(), tail.format().input()})) {
        // Otherwise the follower's block would overlap this one, and would have to be read again.
        tail.extend(encode_input(tail, page, seen.last));
    }
    if (tail.view().last == seen.last) return false;
    update_bounds(tail, page.bounds);
    tail.notify_extended(seen.last);
    return true;
}

void tail_follower::on_lost_notifications() {
    tails_.for_each([this](stream_tail& tail) { request_read(tail, store::offset_max); });
}

void tail_follower::on_trim(const std::string& stream, offset_t horizon) {
    for (const auto& [format, tail] : tails_.of(stream))
        tail->bounds.horizon = std::max(tail->bounds.horizon, horizon);
}

/// Returns the tails with this stream and input format that lack events, the furthest behind first.
std::vector<tail_follower::lagging_tail> tail_follower::lagging_tails(const tail_input& input
) const {
    std::vector<lagging_tail> lagging;
    for (const auto& [format, tail] : tails_.of(input.stream))
        if (format.input() == input.format && tail->is_valid() && is_behind(*tail))
            lagging.push_back({tail->weak_from_this(), tail->view().last, tail->notifications});
    std::ranges::stable_sort(lagging, {}, &lagging_tail::last);
    return lagging;
}

/// Reads the store until all tails with this stream and input format have caught up.
boost::asio::awaitable<void> tail_follower::follow(tail_input input) {
    BOOST_SCOPE_EXIT_ALL(this, &input) {
        running_.erase(input);
    };
    // The other views must receive the same notification before the first read begins.
    if (input.format.how == framing::stored)
        co_await boost::asio::post(reads_.queue().shard_turn().loop(), boost::asio::use_awaitable);
    constexpr std::chrono::milliseconds first_backoff{50};
    auto backoff = first_backoff;
    while (!reads_.queue().is_closing()) {
        auto lagging = lagging_tails(input);
        if (lagging.empty()) break;
        try {
            co_await read_pages(input, std::move(lagging));
            backoff = first_backoff;
            continue;
        } catch (const store::error&) { // The store records its failures as incidents.
        }
        co_await pauses_.pause(backoff);
        backoff = std::min(backoff * 2, std::chrono::milliseconds{2000});
    }
}

/// Gives each tail one page. That takes a single read, unless the tails are more than a page apart.
boost::asio::awaitable<void>
tail_follower::read_pages(tail_input input, std::vector<lagging_tail> lagging) {
    for (auto next = lagging.begin(); next != lagging.end() && !reads_.queue().is_closing();) {
        const page_request wanted{input.stream, input.format, next->last};
        const page_ptr page = co_await reads_.live_page(wanted);
        std::optional<filter_batch> events;
        if (page->block && input.format.how == framing::stored)
            events.emplace(filter_batch::origin{rows_, input.stream}, *page->block);
        const offset_t end = std::max(page->scanned, wanted.after + 1);
        for (; next != lagging.end() && next->last < end; ++next)
            advance_tail(*next, *page, events ? &*events : nullptr);
    }
}

void tail_follower::advance_tail(
    const lagging_tail& lagging, const frame_page& page, filter_batch* events
) {
    const tail_ptr tail = lagging.tail.lock();
    if (!tail) return;
    const bool was_notified = tail->notifications != lagging.notifications;
    if (!update_bounds(*tail, page.bounds)) return;
    if (!was_notified) tail->notified_head = std::min(tail->notified_head, page.bounds.head);
    if (page.bounds.horizon > tail->view().last) {
        // A trim has passed the tail. Each of its readers finds the gap in its next page.
        tail->restart(tail->bounds.horizon);
        tail->notify_all();
    } else if (page.block) {
        tail->extend(page.block, events);
    }
    if (tail->view().last > lagging.last) {
        tail->notify_extended(lagging.last);
    } else if (!was_notified) {
        // The notification was a duplicate, or was for another epoch or a manually deleted row.
        tail->notified_head = lagging.last;
        tail->is_end_notified = false;
    }
}

} // namespace streamld
