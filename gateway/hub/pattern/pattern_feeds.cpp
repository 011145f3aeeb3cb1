#include "hub/pattern/pattern_feeds.hpp"

#include "hub/pattern/conflated_slice.hpp"
#include "hub/pattern/late_gaps.hpp"
#include "hub/pattern/pattern_start.hpp"
#include "hub/pattern/pattern_subscription.hpp"
#include "hub/pattern/table_slice.hpp"

namespace streamld {

namespace {

// More readers than this are woken through their list, which yields to other clients.
constexpr std::size_t direct_wakeups_max = 512;

slice_request
request_for(const feed_key& feed, journal_position from, const name_set_ptr& granted) {
    slice_request wanted{std::move(from), feed.pattern.prefix, feed.view.only_key()};
    wanted.is_wanted = [pattern = feed.pattern, granted](std::string_view stream) {
        return pattern.has(stream) && (!granted || granted->has(stream));
    };
    wanted.granted = patterns_of(granted);
    return wanted;
}

} // namespace

/// A slice from the store. Its feeds parse each payload once, and each feed encodes it once.
class pattern_feeds::shared_slice {
public:
    shared_slice(journal_position from, journal_slice slice, const hub_limits& limits)
        : from_(std::move(from)), slice_(std::move(slice)), rows_(limits.row_bytes_max) {
        for (const journal_slice::piece& piece : slice_.pieces) {
            const filter_batch::origin origin{rows_, piece.entry.stream, piece.is_table_load, {}};
            events_.emplace_back(origin, piece.events);
        }
    }

    [[nodiscard]] feed_page page_for(const feed_ptr& feed) {
        auto& [block, readers] = blocks_[feed];
        const bool is_scan = feed->key.format.how == framing::scanned;
        if (!block) {
            feed->event_bytes = slice_.mean_event_bytes();
            block = std::make_shared<feed_block>();
            event_filter filter;
            for (std::size_t i = 0; i < events_.size(); ++i)
                block->add(feed->key, from_, slice_.pieces[i], filter, events_[i]);
            if (!is_scan) block->finish();
        }
        const std::int64_t head =
            from_.place.table_stream || slice_.is_outdated ? store::offset_max : slice_.head;
        const bool reaches_head = slice_.scanned >= journal_place{head};
        const auto coverage =
            is_scan ? std::make_shared<journal_coverage>(slice_.coverage()) : nullptr;
        return {
            slice_.verdict,
            slice_.scanned,
            reaches_head,
            block,
            head,
            coverage,
            ++readers,
            is_shared,
            is_whole};
    }

    bool is_shared = false;
    bool is_whole = false;

private:
    journal_position from_;
    journal_slice slice_;
    row_numbers rows_;
    std::map<feed_ptr, std::pair<std::shared_ptr<feed_block>, std::size_t>> blocks_;
    std::deque<filter_batch> events_; // For each piece.
};

void pattern_feed::notify_all() noexcept {
    subscribers.notify_all();
    restricted_subscribers.notify_all();
}

pattern_feeds::pattern_feeds(hub& owner, journal_follower& follower)
    : hub_(owner), follower_(follower), shard_(follower.add_shard(*this, owner.limits())) {
    owner.set_feeds(*this);
}

pattern_feeds::~pattern_feeds() {
    BOOST_ASSERT(feeds_.empty());
}

feed_ptr pattern_feeds::attach(const feed_key& key) {
    if (const auto at = feeds_.find(key); at != feeds_.end()) return at->second->shared_from_this();
    feed_ptr feed{new pattern_feed(hub_.feed_cache), [this](pattern_feed* left) { detach(left); }};
    feed->owner = this;
    feed->key = key;
    feeds_.emplace(key, feed.get());
    feed_group& group = groups_[key.pattern];
    group.push_back(feed.get());
    if (group.size() == 1) {
        by_pattern_.add(key.pattern, &group);
        follower_.follow(key.pattern, {shard_});
    }
    const auto start_round = [&ticking = *feed] { ticking.notify_all(); };
    if (key.view.is_conflated())
        feed->timer = std::make_shared<conflation_timer>(
            hub_.shard_turn().loop(), key.view.conflate, start_round
        );
    return feed;
}

void pattern_feeds::detach(pattern_feed* feed) noexcept {
    const std::unique_ptr<pattern_feed> owned{feed};
    const auto group = groups_.find(feed->key.pattern);
    std::erase(group->second, feed);
    if (group->second.empty()) {
        follower_.forget(group->first, {shard_});
        by_pattern_.remove(group->first, &group->second);
        groups_.erase(group);
    }
    feeds_.erase(feed->key);
    if (feeds_.empty()) position_ = {};
}

boost::asio::awaitable<pattern_opening> pattern_feeds::open(feed_key key, pattern_start start) {
    pattern_opening found;
    found.feed = attach(key);
    auto next_round = heads_.join_next({}, await_round(found.feed));
    const journal_position head = co_await std::move(next_round);
    if (!std::exchange(found.feed->has_started, true)) found.feed->blocks.reset(position_.place);

    found.head = head.place;
    found.from = start.after.value_or(head);
    const bool is_last = start.point.kind == store::start_kind::last;
    if (!start.after && start.is_table) {
        found.from.place.table_stream.emplace();
        const slice_request wanted = request_for(key, found.from, start.granted);
        found.from.allows_lost_rows = co_await has_partial_table(hub_, wanted);
    } else if (!start.after && (is_last || start.point.kind == store::start_kind::moment)) {
        const read_queue::slot engine = co_await hub_.queue.take_slot();
        found.from.began = head.place.entry;
        const slice_request wanted = request_for(key, found.from, start.granted);
        const std::int64_t value = start.point.value;
        const search_cursor last = start.search.value_or(search_cursor{value});
        const hub_limits remaining = hub_.queue.limits_for(engine);
        auto search = is_last ? locate_last(*engine, remaining, wanted, key.view, last)
                              : locate_since(*engine, hub_, wanted, value);
        const located_start located = co_await std::move(search);
        found.from.place = located.place;
        found.notice = located.notice;
        if (!is_last) found.from.since = value;
    }
    if (found.from.epoch.empty()) {
        found.from.epoch = head.epoch;
        found.from.began = head.place.entry;
    }
    found.notice.add_if(found.from.allows_lost_rows, omission::rows_lost);
    adopt_position(found.from, head);
    found.verdict = judge_position(found.from, head.epoch, head.place.entry);
    co_return found;
}

/// Returns the head that a new round has found. The argument keeps one feed alive until then.
boost::asio::awaitable<journal_position> pattern_feeds::await_round([[maybe_unused]] feed_ptr feed
) {
    const std::uint64_t number = follower_.request_round(shard_);
    while (round_ < number)
        co_await round_applied_.wait();
    if (error_) std::rethrow_exception(error_);
    co_return head_;
}

void pattern_feeds::notify_watches() noexcept {
    for (wakeup* const one : watches_)
        one->notify();
}

void pattern_feeds::apply(const journal_round& round) {
    round_ = round.number;
    head_ = round.head;
    error_ = round.error;
    round_applied_.notify();
    if (feeds_.empty()) return;
    // The rounds that this shard did not receive had no items for it.
    position_ = round.from;
    if (round.is_restart) restart(round.to.place);
    if (round.is_skipped) skip_to(round.to.place);
    add_pieces(round.pieces);
    position_ = round.to;
}

/// After a restore, the readers of the previous epoch read the store and find their gap.
void pattern_feeds::restart(const journal_place& head) {
    for (const auto& [key, feed] : feeds_) {
        feed->blocks.reset(head);
        feed->unread_through = 0;
        feed->filter.reset();
        if (feed->timer && !position_.epoch.empty()) feed->timer->set_newest(head.entry);
        feed->notify_all();
    }
}

void pattern_feeds::skip_to(const journal_place& end) {
    for (const auto& [key, feed] : feeds_) {
        feed->filter.reset();
        feed->grants.record({}, position_.place, {end.entry});
        feed->next_unread = end.entry;
        publish_unread(*feed);
    }
}

void pattern_feeds::add_pieces(const std::vector<journal_slice::piece>& pieces) {
    // These are in the journal's order, so that the order of delivery is deterministic.
    std::vector<pattern_feed*> concerned;
    std::vector<pattern_feed*> incomplete;
    const auto add = [&](pattern_feed& feed, const journal_slice::piece& piece, filter_batch& events
                     ) {
        // A conflated feed treats all entries as unread.
        if (piece.is_unread || feed.timer) {
            if (std::exchange(feed.next_unread, piece.entry.position) == 0)
                incomplete.push_back(&feed);
            return feed.grants.record(piece.entry.stream, position_.place, {piece.entry.position});
        }
        const bool was_empty = feed.next_block.items().empty();
        feed.next_block.add(feed.key, position_, piece, feed.filter, events);
        if (was_empty && !feed.next_block.items().empty()) concerned.push_back(&feed);
    };
    for (const journal_slice::piece& piece : pieces)
        by_pattern_.visit(piece.entry.stream, [&](const feed_group* group) {
            const std::string& pattern = group->front()->key.pattern.text;
            if (piece.is_unread) hub_.rows.forget(pattern, piece.entry.stream);
            filter_batch events(
                {.rows = hub_.rows, .stream = piece.entry.stream, .scope = pattern}, piece.events
            );
            for (pattern_feed* const feed : *group)
                if (feed->has_started || feed->timer) add(*feed, piece, events);
        });
    for (pattern_feed* const feed : incomplete)
        publish_unread(*feed);
    for (pattern_feed* const feed : concerned)
        publish_block(*feed);
}

/// Sends the subscribers that may read the unread events to the store. Idle ones first move to the
/// start of the round, so that they can share their reads.
void pattern_feeds::publish_unread(pattern_feed& feed) {
    const std::int64_t entry = std::exchange(feed.next_unread, 0);
    const std::vector<pattern_subscription*> readers = feed.grants.announce();
    if (feed.timer) return feed.timer->set_newest(entry);
    feed.subscribers.visit_all();
    feed.unread_through = entry;
    feed.subscribers.notify_all();
    for (pattern_subscription* const reader : readers)
        reader->expect_unread();
}

void pattern_feeds::publish_block(pattern_feed& feed) {
    const journal_place* before = &position_.place;
    for (const feed_item& item : feed.next_block.items())
        feed.grants.record(item.stream, *std::exchange(before, &item.place), item.place);
    feed.next_block.finish();
    feed.blocks.push_back(std::make_shared<const feed_block>(std::exchange(feed.next_block, {})));
    feed.subscribers.notify_all();
    const std::vector<pattern_subscription*> readers = feed.grants.announce();
    if (readers.size() > direct_wakeups_max) return feed.restricted_subscribers.notify_all();
    for (pattern_subscription* const reader : readers)
        reader->wake().notify();
}

boost::asio::awaitable<feed_page> pattern_feeds::catch_up(
    feed_ptr feed,
    journal_position from,
    std::int64_t through,
    name_set_ptr granted,
    bool is_in_step,
    read_scale scale
) {
    // For a crowd, one wider read is cheaper than a read for each key, or a conflation round for
    // each grant.
    constexpr std::size_t separate_reads_max = 16;
    const name_pattern& pattern = feed->key.pattern;
    if (is_in_step && feed->timer && feed->restricted_subscribers.size() > separate_reads_max)
        granted = nullptr;
    slice_request wanted = request_for(feed->key, std::move(from), granted);
    if (is_in_step && !granted && groups_.at(pattern).size() > separate_reads_max)
        wanted.key.clear();
    wanted.through = through;
    wanted.event_bytes = feed->event_bytes;
    const slice_key key{pattern, wanted.key, position_text(wanted.from), through, wanted.granted};
    // A running read would not do. The caller may have passed entries that were trimmed since it
    // began, and only a later read has the signal for them.
    auto reading = slices_.join_next(key, read_page(feed, std::move(wanted), key, scale));
    const slice_ptr slice = co_await std::move(reading);
    co_return slice->page_for(feed);
}

boost::asio::awaitable<pattern_feeds::slice_ptr>
pattern_feeds::read_page(feed_ptr feed, slice_request wanted, slice_key key, read_scale scale) {
    const read_queue::slot engine = co_await hub_.queue.take_slot();
    hub_limits remaining = hub_.queue.limits_for(engine);
    const auto room = hub_.allowance.reserve(scale);
    for (std::size_t* const size : {&remaining.page_events_max, &remaining.page_bytes_max})
        if (!room) *size = scale.of(*size);
    auto reading = feed->timer
                       ? read_conflated_slice(*engine, hub_.reads.latest(), remaining, wanted)
                       : read_slice(*engine, remaining, wanted);
    journal_slice slice = co_await std::move(reading);
    auto shared = std::make_shared<shared_slice>(wanted.from, std::move(slice), hub_.limits());
    shared->is_shared = slices_.waiters(key) > 1;
    shared->is_whole = room || scale.halvings == 0;
    co_return shared;
}

boost::asio::awaitable<feed_page> pattern_feeds::read_ahead(
    feed_ptr feed,
    journal_position from,
    std::int64_t through,
    name_set_ptr granted,
    slice_read_ahead::cursor& reader
) {
    // A page that is already in memory must not keep the shard from its other clients.
    co_await boost::asio::post(loop(), boost::asio::use_awaitable);
    slice_request wanted = request_for(feed->key, from, granted);
    wanted.through = through;
    wanted.event_bytes = feed->event_bytes;
    std::optional<journal_slice> slice = co_await ahead_.read(reader, std::move(wanted));
    if (!slice) co_return co_await catch_up(feed, from, store::offset_max, granted, false);
    shared_slice page(std::move(from), std::move(*slice), hub_.limits());
    co_return page.page_for(feed);
}

boost::asio::awaitable<feed_page>
pattern_feeds::load_table(feed_ptr feed, journal_position from, name_set_ptr granted) {
    slice_request wanted = request_for(feed->key, from, granted);
    wanted.view = &feed->key.view;
    journal_slice slice = co_await read_table_slice(hub_, std::move(wanted));
    shared_slice rows(std::move(from), std::move(slice), hub_.limits());
    co_return rows.page_for(feed);
}

boost::asio::awaitable<std::vector<read_signal>>
pattern_feeds::late_gaps(feed_ptr feed, journal_position end, name_set_ptr granted) {
    const read_queue::slot engine = co_await hub_.queue.take_slot();
    slice_request wanted = request_for(feed->key, std::move(end), granted);
    const hub_limits remaining = hub_.queue.limits_for(engine);
    co_return co_await read_late_gaps(*engine, remaining, std::move(wanted));
}

void pattern_feeds::notify_all() noexcept {
    notify_watches();
    for (const auto& [key, feed] : feeds_)
        feed->notify_all();
}

} // namespace streamld
