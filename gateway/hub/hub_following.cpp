// The part of the hub that keeps the tails up to date. It receives commits and notifications from
// the fanout, and reads the missing events from the store.

#include "hub/hub.hpp"

#include <algorithm>
#include <utility>
#include <vector>

namespace streamld {

namespace {

/// Was more heard of the log than the tail knows?
bool is_behind(const stream_tail& tail) {
    return tail.hinted_head > tail.view().last || (tail.is_end_hinted && !tail.bounds.is_closed);
}

} // namespace

/// A hint names no epoch, so it may be of another log than the tail's: only reading tells.
void hub::hint(stream_tail& tail, offset_t head, bool is_closed) {
    if (tail.is_abandoned()) return;
    tail.hinted_head = std::max(tail.hinted_head, head);
    tail.is_end_hinted |= is_closed;
    ++tail.hints;
    if (!tail.is_following && tail.leases > 0) {
        tail.is_following = true;
        jobs_.spawn("follow", follow(tails_.at(tail_key{tail.stream(), tail.format()})));
    }
}

void hub::take_block(const std::string& stream, wire_format format, const block_ptr& block) {
    if (format.how == framing::stored) {
        for (const auto& [key, tail] : tails_of(stream))
            if (key.format.view) extend_tail(*tail, block);
    } else if (const auto at = tails_.find(tail_key{stream, format}); at != tails_.end()) {
        extend_tail(*at->second, block);
    }
}

void hub::extend_tail(stream_tail& tail, const block_ptr& block) {
    if (!is_same_log(tail, block->epoch())) return;
    switch (add_to_tail(tail, block)) {
    case tail_change::extended:
        if (tail.bounds.epoch.empty()) {
            // The stream has come into being under its readers.
            tail.bounds.exists = true;
            tail.bounds.epoch = block->epoch();
        }
        // Ranges and closed streams wait for a known head, whether its events match or not.
        if (block->first() <= tail.bounds.head || tail.last_frame() >= block->first())
            tail.notify_all();
        break;
    case tail_change::hole:
        hint(tail, block->last());
        break;
    case tail_change::known:
        break;
    }
}

void hub::take_hint(const store::store_observer::grown_stream& grown) {
    if (grown.is_deleted) return abandon(grown.stream);
    for (const auto& [key, kept] : tails_of(grown.stream)) {
        stream_tail& tail = *kept;
        if (grown.page && !is_same_log(tail, grown.page->bounds.epoch)) continue;
        const bool has_news = !tail.view().is_placed || grown.head > tail.view().last ||
                              (grown.is_closed && !tail.bounds.is_closed);
        if (!has_news || (grown.page && take_page(tail, *grown.page))) continue;
        hint(tail, grown.head, grown.is_closed);
    }
}

/// False if the page does not continue the tail, or if a follower is reading for it already.
bool hub::take_page(stream_tail& tail, const store::event_page& page) {
    const tail_view seen = tail.view();
    // Nothing but its end is news.
    if (seen.is_placed && page.bounds.head <= seen.last) return learn(tail, page.bounds);
    const bool fits = seen.is_placed && !tail.is_following && !page.events.empty() &&
                      page.bounds.epoch == tail.bounds.epoch &&
                      page.events.front().offset <= seen.last + 1;
    if (!fits) return false;
    block_builder builder{tail.stream(), page.bounds.epoch, tail.format().input()};
    for (const store::event_view& event : page.events)
        if (event.offset > seen.last) builder.add(event);
    if (add_to_tail(tail, builder.finish({})) != tail_change::extended) return false;
    learn(tail, page.bounds);
    tail.notify_all();
    return true;
}

void hub::look_at_all() {
    look_at_journal();
    // The head may be anywhere: only a reading that begins from now on can tell.
    for (const auto& [key, tail] : tails_)
        hint(*tail, store::offset_max);
}

void hub::take_horizon(const std::string& stream, offset_t horizon) {
    for (const auto& [key, tail] : tails_of(stream))
        tail->bounds.horizon = std::max(tail->bounds.horizon, horizon);
}

/// Reads what the tail lacks, until it is level with the last hint. One per tail at a time;
/// outlives the tail's leases by at most one read.
boost::asio::awaitable<void> hub::follow(std::shared_ptr<stream_tail> tail) {
    auto backoff = std::chrono::milliseconds{50};
    while (tail->leases > 0 && !tail->is_abandoned() && !is_closing_ && is_behind(*tail)) {
        bool is_failed = false;
        try {
            co_await follow_once(tail);
            backoff = std::chrono::milliseconds{50};
        } catch (const store::error&) {
            // The store's trouble is logged by its observer; readers keep their places meanwhile.
            is_failed = true;
        }
        if (is_failed) {
            co_await pause(backoff);
            backoff = std::min(backoff * 2, std::chrono::milliseconds{2000});
        }
    }
    tail->is_following = false;
}

boost::asio::awaitable<void> hub::follow_once(std::shared_ptr<stream_tail> tail) {
    const offset_t last = tail->view().last;
    const std::size_t hints = tail->hints;
    page_request wanted;
    wanted.stream = tail->stream();
    wanted.format = tail->format().input();
    wanted.after = last;
    // Not one that began before the hint came.
    const page_ptr page = co_await reads_.fresh_page(std::move(wanted));
    const bool has_heard_more = tail->hints != hints;
    if (tail->leases == 0 || !learn(*tail, page->bounds)) co_return;
    if (!has_heard_more) tail->hinted_head = std::min(tail->hinted_head, page->bounds.head);
    if (page->bounds.horizon > tail->view().last) {
        // Trimmed past our end: the readers that stand there are told by their own page.
        restart(*tail);
    } else if (page->block) {
        add_to_tail(*tail, page->block);
    }
    if (tail->view().last > last) {
        tail->notify_all();
    } else if (!has_heard_more) {
        // What was heard before the reading was of another log's life, or is known, or cannot be
        // had: somebody deleted the event's row.
        tail->hinted_head = last;
        tail->is_end_hinted = false;
    }
}

} // namespace streamld
