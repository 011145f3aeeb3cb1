#include "hub/pattern/pattern_feeds.hpp"

#include "hub/pattern/pattern_subscription.hpp"

namespace streamld {

namespace {

// More readers than this are woken through their list, which yields to other clients.
constexpr std::size_t direct_wakeups_max = 512;

} // namespace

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

boost::asio::awaitable<journal_position> pattern_feeds::start(feed_ptr feed) {
    auto next_round = heads_.join_next({}, await_round(feed));
    const journal_position head = co_await std::move(next_round);
    if (!std::exchange(feed->has_started, true)) feed->blocks.reset(position_.place);
    co_return head;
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

void pattern_feeds::notify_all() noexcept {
    notify_watches();
    for (const auto& [key, feed] : feeds_)
        feed->notify_all();
}

} // namespace streamld
