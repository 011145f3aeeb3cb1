#include "hub/pattern/pattern_subscription.hpp"

#include "base/covered_names.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

pattern_subscription::pattern_subscription(
    hub& owner, pattern_opening found, pattern_sink& to, pattern_options options
)
    : subscription(owner, to, options.by), feed_(std::move(found.feed)), sink_(to),
      options_(std::move(options)), position_(std::move(found.from)),
      head_(found.head), through_{store::offset_max}, told_(position_.place) {
    feed_->subscribers.add(wakeup_, sink_);
    if (options_.extent == read_extent::to_head) through_ = head_;
}

pattern_subscription::~pattern_subscription() {
    feed_->subscribers.remove(wakeup_);
}

bool pattern_subscription::report_position() {
    is_position_asked_ = true;
    if (options_.may_read && staleness_ <= staleness::stale)
        recheck_staleness(); // The token can change.
    wake().notify();
    return false;
}

std::int64_t pattern_subscription::lag() const {
    journal_place newest = std::max(head_, feed_->begin.value_or(head_));
    if (!feed_->blocks.empty())
        newest = std::max(newest, feed_->blocks.back()->items().back().place);
    return std::max<std::int64_t>(
        0, std::max(newest.entry, feed_->timer ? feed_->timer->newest() : 0) - position_.place.entry
    );
}

boost::asio::awaitable<std::optional<ending>> pattern_subscription::deliver() {
    for (step next = send_cached(); next != step::finish; next = send_cached()) {
        if (next == step::wait_for_more) co_return std::nullopt;
        if (next == step::wait_for_gate) {
            co_await wait_for_gate();
            continue;
        }
        auto reading = staleness_ == staleness::locating_repair ? locate_repair() : take_page();
        co_await std::move(reading);
    }
    stopped_ = why_over();
    co_return stopped_;
}

/// Invariant: the sink has received exactly the matching items up to position_.
step pattern_subscription::send_cached() {
    for (;;) {
        if (const auto blocked = blocked_by_sink()) {
            if (feed_->timer) round_.skip_tick(*feed_->timer);
            return *blocked;
        }
        if (position_.place < through_ && is_in_feed() && give_from_feed()) continue;
        if (track_staleness()) return step::read_page;
        tell_place();
        if (position_.place >= through_ || hub_.is_draining()) return step::finish;
        if (is_caught_up() && has_delivered_ && options_.extent == read_extent::first_events)
            return step::finish;
        if (feed_->timer) return has_round_to_read() ? step::read_page : step::wait_for_more;
        return is_caught_up() && is_in_feed() ? step::wait_for_more : step::read_page;
    }
}

/// A template counts if the reader could read any of its streams, whether or not that one exists.
bool pattern_subscription::reads_stale_stream() const {
    const auto& pattern = feed_->key.pattern;
    const auto is_read = [&](const name_range& names) {
        return names.is_prefix ||
               (pattern.has(names.text) && (!options_.may_read || options_.may_read(names.text)));
    };
    return std::ranges::any_of(hub_.captures(), [&](const store::capture_status& capture) {
        if (!capture.is_stale()) return false;
        if (!capture.streams.is_prefix) return is_read({capture.stream});
        const auto [shorter, longer] = std::minmax(pattern.prefix, capture.streams.low);
        return longer.starts_with(shorter) &&
               std::ranges::any_of(covered_names(options_.granted(), longer, ""), is_read);
    });
}

/// This also waits for the follower, because entries of other streams would not wake the reader.
boost::asio::awaitable<std::int64_t> pattern_subscription::read_head() {
    const pattern_start at_head{};
    journal_place head{store::offset_max};
    while (feed_->owner->position().place < head) {
        const pattern_opening current = co_await feed_->owner->open(feed_->key, at_head);
        head = std::min(head, current.head);
    }
    // A conflated reader advances only to the newest entry of its own streams.
    co_return feed_->timer ? std::min(head.entry, feed_->timer->newest()) : head.entry;
}

bool pattern_subscription::has_reached(std::int64_t head) const noexcept {
    return is_caught_up() && position_.place >= journal_place{head};
}

void pattern_subscription::report_staleness(bool is_stale) {
    sink_.staleness(is_stale, position_);
}

bool pattern_subscription::is_in_feed() const noexcept {
    return !feed_->timer && may_join_feed_ && feed_->begin && position_.place >= *feed_->begin &&
           position_.epoch == feed_->owner->position().epoch;
}

/// Continues the current round, starts the next one, or asks to be woken for it.
bool pattern_subscription::has_round_to_read() {
    if (position_.epoch != feed_->owner->position().epoch) return true; // The read finds the gap.
    if (position_.place >= journal_place{round_.end()})
        return round_.start_next(*feed_->timer, position_.place.entry, has_delivered_);
    round_.skip_tick(*feed_->timer);
    return true;
}

/// False if it has no more.
bool pattern_subscription::give_from_feed() {
    const auto& blocks = feed_->blocks;
    const auto is_given = [this](const feed_block_ptr& block) {
        return block->items().back().place <= position_.place;
    };
    if (blocks.empty() || is_given(blocks.back())) {
        pass_to(feed_->owner->position().place);
        return false;
    }
    const feed_block_ptr& next = *std::ranges::partition_point(blocks, is_given);
    if (give(next)) pass_to(next->items().back().place);
    return true;
}

/// Gives the items behind the position, in runs that pass. False if the sink has left some.
bool pattern_subscription::give(const feed_block_ptr& block) {
    const std::vector<feed_item>& items = block->items();
    const auto index_behind = [&items](const journal_place& place) {
        return static_cast<std::size_t>(
            std::ranges::upper_bound(items, place, {}, &feed_item::place) - items.begin()
        );
    };
    const std::size_t to = index_behind(through_);
    for (std::size_t at = index_behind(position_.place); at < to; ++at) {
        std::size_t end = at;
        while (end < to && passes(items[end]))
            ++end;
        if (end == at) continue;
        for (const std::size_t taken = sink_.items(block, at, end); at < taken; ++at)
            count(items[at]);
        if (at < end) return false;
    }
    return true;
}

bool pattern_subscription::passes(const feed_item& item) const {
    if (item.kind == item_kind::deleted && item.place.entry <= position_.began) return false;
    return !options_.may_read || options_.may_read(item.stream);
}

void pattern_subscription::count(const feed_item& given) {
    told_ = position_.place = given.place;
    has_delivered_ = true;
    probes& counters = hub_.shard_probes();
    if (given.kind == item_kind::event) counters.delivered(options_.by, 1);
    if (given.kind == item_kind::trimmed) counters.gap_told(gap_reason::trimmed);
    if (given.kind == item_kind::deleted) counters.gap_told(gap_reason::epoch);
}

void pattern_subscription::pass_to(const journal_place& scanned) {
    position_.place = std::max(position_.place, std::min(scanned, through_));
}

void pattern_subscription::tell_place() {
    const bool is_asked = std::exchange(is_position_asked_, false);
    if (is_caught_up() && !std::exchange(was_caught_up_, true))
        sink_.caught_up(position_);
    else if (is_asked && told_ < position_.place)
        sink_.moved(position_);
    else
        return;
    told_ = position_.place;
}

/// Why send_cached() said `finish`.
ending pattern_subscription::why_over() const noexcept {
    if (stopped_) return *stopped_;
    if (sink_.is_gone()) return sink_.why_gone();
    return hub_.is_draining() && position_.place < through_ ? ending::shutdown : ending::finished;
}

boost::asio::awaitable<void> pattern_subscription::take_page() {
    may_join_feed_ = false;
    feed_page page;
    std::optional<store::errc> fault;
    try {
        auto reading =
            position_.place.table_stream
                ? feed_->owner->load_table(feed_, position_, options_.may_read, options_.granted())
                : feed_->owner->catch_up(feed_, position_, round_.end());
        page = co_await std::move(reading);
    } catch (const store::error& caught) {
        fault = caught.which();
    }
    if (stopped_) co_return;
    if (fault) {
        const auto pause = outage_.next_pause(*fault, hub_.limits().outage_patience);
        if (!pause || options_.extent != read_extent::endless) stopped_ = ending::store_failed;
        if (!stopped_) co_await hub_.pause(*pause);
        co_return;
    }
    outage_.end();
    if (is_held_back()) co_return;
    if (page.verdict != store::verdict::resolvable) {
        sink_.gap(page.verdict);
        hub_.shard_probes().gap_told(reason_of(page.verdict));
        stopped_ = ending::gap;
    } else if (give(page.block)) {
        pass_to(page.scanned);
        may_join_feed_ = page.reaches_head;
    }
}

} // namespace streamld
