// The part of the hub that keeps the tails up to date. It receives commits and notifications from
// the fanout, and reads the missing events from the store.

#include "hub/hub.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/scope_exit.hpp>

#include <algorithm>
#include <optional>
#include <utility>
#include <vector>

namespace streamld {

namespace {

/// Was more heard of the log than the tail knows?
bool is_behind(const stream_tail& tail) {
    return tail.hinted_head > tail.view().last || (tail.is_end_hinted && !tail.bounds.is_closed);
}

block_ptr encode_input(const stream_tail& tail, const store::event_page& page, offset_t after) {
    block_builder builder{tail.stream(), page.bounds.epoch, tail.format().input()};
    for (const store::event_view& event : page.events)
        if (event.offset > after) builder.add(event);
    return builder.finish({});
}

} // namespace

/// A tail, and its state before the follower began to read.
struct hub::lagging_tail {
    std::shared_ptr<stream_tail> tail;
    offset_t last = 0;
    std::size_t hints = 0;
};

/// The events of a notification, which the first view of the stream prepares for the others.
struct hub::view_input {
    block_ptr block;
    std::optional<filter_batch> events;
};

/// A hint names no epoch, so it may be of another log than the tail's: only reading tells.
void hub::hint(stream_tail& tail, offset_t head, bool is_closed) {
    if (tail.is_abandoned()) return;
    tail.hinted_head = std::max(tail.hinted_head, head);
    tail.is_end_hinted |= is_closed;
    ++tail.hints;
    const tail_key input{tail.stream(), tail.format().input()};
    if (followers_.insert(input).second) jobs_.spawn("follow", follow(input));
}

void hub::take_block(const block_ptr& block) {
    const auto of_stream = tails_.find(block->stream());
    if (of_stream == tails_.end()) return;
    const auto& [stream, tails] = *of_stream;
    if (block->format().how == framing::stored) {
        filter_batch events({rows_, stream}, *block);
        for (const auto& [format, tail] : tails)
            if (format.view) extend_tail(*tail, block, &events);
    } else if (const auto at = tails.find(block->format()); at != tails.end()) {
        extend_tail(*at->second, block, nullptr);
    }
}

void hub::extend_tail(stream_tail& tail, const block_ptr& block, filter_batch* events) {
    if (!is_same_log(tail, block->epoch())) return;
    const offset_t last = tail.view().last;
    switch (add_to_tail(tail, block, events)) {
    case tail_change::extended:
        if (tail.bounds.epoch.empty()) {
            // The stream has come into being under its readers.
            tail.bounds.exists = true;
            tail.bounds.epoch = block->epoch();
        }
        tail.notify_extended(last);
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
    view_input for_views;
    for (const auto& [format, kept] : tails_of(grown.stream)) {
        stream_tail& tail = *kept;
        if (grown.page && !is_same_log(tail, grown.page->bounds.epoch)) continue;
        const bool has_news = !tail.view().is_placed || grown.head > tail.view().last ||
                              (grown.is_closed && !tail.bounds.is_closed);
        if (!has_news || (grown.page && take_page(tail, *grown.page, for_views))) continue;
        hint(tail, grown.head, grown.is_closed);
    }
}

/// False if the page does not continue the tail.
bool hub::take_page(stream_tail& tail, const store::event_page& page, view_input& for_views) {
    const tail_view seen = tail.view();
    // Nothing but its end is news.
    if (seen.is_placed && page.bounds.head <= seen.last) return learn(tail, page.bounds);
    const bool fits = seen.is_placed && !page.events.empty() &&
                      page.bounds.epoch == tail.bounds.epoch &&
                      page.events.front().offset <= seen.last + 1;
    if (!fits) return false;
    if (tail.format().view) {
        if (!for_views.block) {
            for_views.block = encode_input(tail, page, 0);
            for_views.events.emplace(filter_batch::origin{rows_, tail.stream()}, page.events);
        }
        add_to_tail(tail, for_views.block, &*for_views.events);
    } else if (!followers_.contains({tail.stream(), tail.format()})) {
        // Otherwise the follower's block would overlap this one, and would have to be read again.
        add_to_tail(tail, encode_input(tail, page, seen.last));
    }
    if (tail.view().last == seen.last) return false;
    learn(tail, page.bounds);
    tail.notify_extended(seen.last);
    return true;
}

void hub::look_at_all() {
    // The head may be anywhere: only a reading that begins from now on can tell.
    for (const auto& [stream, tails] : tails_)
        for (const auto& [format, tail] : tails)
            hint(*tail, store::offset_max);
}

void hub::take_horizon(const std::string& stream, offset_t horizon) {
    for (const auto& [format, tail] : tails_of(stream))
        tail->bounds.horizon = std::max(tail->bounds.horizon, horizon);
}

/// Returns the tails with this stream and input format that lack events, the furthest behind first.
std::vector<hub::lagging_tail> hub::lagging_tails(const tail_key& input) const {
    std::vector<lagging_tail> lagging;
    for (const auto& [format, tail] : tails_of(input.stream))
        if (format.input() == input.format.input() && !tail->is_abandoned() && is_behind(*tail))
            lagging.push_back({tail, tail->view().last, tail->hints});
    std::ranges::stable_sort(lagging, {}, &lagging_tail::last);
    return lagging;
}

/// Reads the store until all tails with this stream and input format have reached their last hint.
boost::asio::awaitable<void> hub::follow(tail_key input) {
    BOOST_SCOPE_EXIT_ALL(this, &input) {
        followers_.erase(input);
    };
    // The other views must receive the same hint before the first read begins.
    if (input.format.how == framing::stored)
        co_await boost::asio::post(turn_.loop(), boost::asio::use_awaitable);
    auto backoff = std::chrono::milliseconds{50};
    while (!is_closing_) {
        auto lagging = lagging_tails(input);
        if (lagging.empty()) break;
        bool is_failed = false;
        try {
            co_await follow_once(input, std::move(lagging));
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
}

/// Gives each tail one page. That takes a single read, unless the tails are more than a page apart.
boost::asio::awaitable<void>
hub::follow_once(const tail_key& input, std::vector<lagging_tail> lagging) {
    for (auto next = lagging.begin(); next != lagging.end() && !is_closing_;) {
        const page_request wanted{input.stream, input.format, next->last};
        // Not one that began before the hint came.
        const page_ptr page = co_await reads_.batched_page(wanted);
        std::optional<filter_batch> events;
        if (page->block && input.format.how == framing::stored)
            events.emplace(filter_batch::origin{rows_, input.stream}, *page->block);
        const offset_t end = std::max(page->scanned, wanted.after + 1);
        for (; next != lagging.end() && next->last < end; ++next)
            advance_tail(*next, *page, events ? &*events : nullptr);
    }
}

void hub::advance_tail(const lagging_tail& lagging, const frame_page& page, filter_batch* events) {
    stream_tail& tail = *lagging.tail;
    const bool has_heard_more = tail.hints != lagging.hints;
    if (tail.leases == 0 || !learn(tail, page.bounds)) return;
    if (!has_heard_more) tail.hinted_head = std::min(tail.hinted_head, page.bounds.head);
    if (page.bounds.horizon > tail.view().last) {
        // Trimmed past our end: the readers that stand there are told by their own page.
        restart(tail);
        tail.notify_all();
    } else if (page.block) {
        add_to_tail(tail, page.block, events);
    }
    if (tail.view().last > lagging.last) {
        tail.notify_extended(lagging.last);
    } else if (!has_heard_more) {
        // What was heard before the reading was of another log's life, or is known, or cannot be
        // had: somebody deleted the event's row.
        tail.hinted_head = lagging.last;
        tail.is_end_hinted = false;
    }
}

} // namespace streamld
