#include "hub/pattern/pattern_feeds.hpp"

#include "base/job_log.hpp"
#include "hub/pattern/conflated_slice.hpp"
#include "hub/pattern/late_gaps.hpp"
#include "hub/pattern/pattern_start.hpp"
#include "hub/pattern/pattern_subscription.hpp"
#include "hub/pattern/table_slice.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/use_awaitable.hpp>
#include <boost/assert.hpp>

#include <utility>

namespace streamld {

namespace {

// More readers than this are woken through their list, which yields to other clients.
constexpr std::size_t direct_wakeups_max = 512;

/// `feed` must outlive the request.
slice_request
request_for(const feed_key& feed, journal_position from, const name_set_ptr& granted) {
    slice_request wanted{std::move(from), feed.pattern.prefix, feed.view.only_key()};
    wanted.is_wanted = [&feed, granted](std::string_view stream) {
        return feed.pattern.has(stream) && (!granted || granted->has(stream));
    };
    wanted.granted = patterns_of(granted);
    return wanted;
}

pattern_feed::read_key read_key_of(const slice_request& wanted) {
    return {position_text(wanted.from), wanted.through, wanted.granted};
}

feed_page encode_slice(
    const feed_key& feed,
    const journal_position& from,
    const journal_slice& slice,
    const hub_limits& limits
) {
    const auto block = std::make_shared<feed_block>();
    row_numbers rows(limits.row_bytes_max);
    event_filter filter;
    for (const journal_slice::piece& piece : slice.pieces) {
        filter_batch events(
            {rows, piece.entry.stream, piece.is_table_load, feed.pattern.text}, piece.page.events
        );
        block->add(feed, from, piece, filter, events);
    }
    const std::int64_t head =
        from.place.table_stream || slice.is_outdated ? store::offset_max : slice.head;
    return {slice.verdict, slice.scanned, slice.scanned >= journal_place{head}, block, head};
}

} // namespace

void pattern_feed::notify_all() noexcept {
    subscribers.notify_all();
    restricted_subscribers.notify_all();
}

pattern_feeds::pattern_feeds(hub& owner, store::engine& log, journal_follower& follower)
    : hub_(owner), engine_(log), follower_(follower), shard_(follower.add_shard(*this)),
      reads_(owner.reads()), jobs_(owner.shard_turn(), log::failed_jobs_of("hub")) {
    owner.set_feeds(*this);
}

pattern_feeds::~pattern_feeds() {
    BOOST_ASSERT(feeds_.empty());
}

feed_ptr pattern_feeds::attach(const feed_key& key) {
    if (const auto at = feeds_.find(key); at != feeds_.end()) return at->second->shared_from_this();
    feed_ptr feed{new pattern_feed, [this](pattern_feed* left) { detach(left); }};
    feed->owner = this;
    feed->key = key;
    feeds_.emplace(key, feed.get());
    new_feeds_.push_back(feed);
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
    std::shared_ptr<head_reading>& awaited = awaited_rounds_[follower_.request_round(shard_)];
    if (!awaited) awaited = std::make_shared<head_reading>();
    const std::shared_ptr<head_reading> round = awaited;
    const journal_position head = co_await round->result(hub_.shard_turn());

    found.head = head.place;
    found.from = start.after.value_or(head);
    const bool is_last = start.point.kind == store::start_kind::last;
    if (!start.after && start.is_table) {
        found.from.place.table_stream.emplace();
        const slice_request wanted = request_for(key, found.from, start.granted);
        found.from.allows_lost_rows = co_await has_partial_table(engine_, hub_, wanted);
    } else if (!start.after && (is_last || start.point.kind == store::start_kind::moment)) {
        const shared_reads::slot mine = co_await reads_.take_slot();
        const slice_request wanted = request_for(key, head, start.granted);
        const std::int64_t value = start.point.value;
        const search_cursor last = start.search.value_or(search_cursor{value});
        auto search = is_last ? locate_last(engine_, hub_.limits(), wanted, key.view, last)
                              : locate_since(engine_, hub_, wanted, value);
        const located_start located = co_await std::move(search);
        found.from.place = located.place;
        found.notice = located.notice;
        found.from.began = head.place.entry;
        if (!is_last) found.from.since = value;
    }
    if (found.from.epoch.empty()) {
        found.from.epoch = head.epoch;
        found.from.began = head.place.entry;
    }
    found.notice.add_if(found.from.allows_lost_rows, omission::rows_lost);
    adopt_position(found.from, head);
    found.verdict = judge_position(found.from, head.epoch, head.place.entry);
    if (found.verdict != store::verdict::resolvable)
        hub_.shard_probes().gap_told(reason_of(found.verdict));
    co_return found;
}

// ---------------------------------------------------------------- the follower

void pattern_feeds::notify_watches() noexcept {
    for (wakeup* const one : watches_)
        one->notify();
}

void pattern_feeds::apply(const journal_round& round) {
    if (!round.error && !feeds_.empty()) {
        if (round.slice.verdict == store::verdict::resolvable) {
            // The rounds that this shard did not receive had no items for it.
            position_ = round.from;
            share_out(round.slice);
        } else {
            begin_anew(round.head());
        }
        // The next round has not started, so it includes the events of these feeds.
        for (const auto& added : std::exchange(new_feeds_, {}))
            if (const feed_ptr feed = added.lock()) feed->begin = position_.place;
    }
    std::erase_if(new_feeds_, [](const auto& added) { return added.expired(); });
    while (!awaited_rounds_.empty() && awaited_rounds_.begin()->first <= round.number)
        awaited_rounds_.extract(awaited_rounds_.begin())
            .mapped()
            ->finish(round.head(), round.error);
}

/// At first, and after a restore. Readers from before look into the store, and find their gap.
void pattern_feeds::begin_anew(const journal_position& head) {
    const bool is_first = position_.epoch.empty();
    position_ = head;
    kept_.clear();
    kept_bytes_ = 0;
    for (const auto& [key, feed] : feeds_) {
        feed->blocks.clear();
        feed->filter.reset();
        feed->begin = head.place;
        if (feed->timer && !is_first) feed->timer->set_newest(head.place.entry);
        feed->notify_all();
    }
}

void pattern_feeds::share_out(const journal_slice& slice) {
    // In the journal's order: no address decides who is served first, or loses its block first.
    std::vector<pattern_feed*> concerned;
    std::vector<pattern_feed*> conflated;
    const auto add = [&](pattern_feed& feed, const journal_slice::piece& piece, filter_batch& events
                     ) {
        if (feed.timer) {
            if (feed.restricted_subscribers.size() > 0) conflated.push_back(&feed);
            feed.grants.record(piece.entry.stream, position_.place, {piece.entry.position});
            return feed.timer->set_newest(piece.entry.position);
        }
        const bool was_empty = feed.next_block.items().empty();
        feed.next_block.add(feed.key, position_, piece, feed.filter, events);
        if (was_empty && !feed.next_block.items().empty()) concerned.push_back(&feed);
    };
    for (const journal_slice::piece& piece : slice.pieces)
        by_pattern_.visit(piece.entry.stream, [&](const feed_group* group) {
            const std::string& pattern = group->front()->key.pattern.text;
            filter_batch events(
                {.rows = hub_.rows(), .stream = piece.entry.stream, .scope = pattern},
                piece.page.events
            );
            for (pattern_feed* const feed : *group)
                if (feed->begin) add(*feed, piece, events);
        });
    for (pattern_feed* const feed : conflated)
        feed->grants.announce();
    for (pattern_feed* const feed : concerned)
        publish_block(*feed);
    position_.place = slice.scanned;
}

void pattern_feeds::publish_block(pattern_feed& feed) {
    const journal_place* before = &position_.place;
    for (const feed_item& item : feed.next_block.items())
        feed.grants.record(item.stream, *std::exchange(before, &item.place), item.place);
    feed.next_block.finish();
    keep(feed, std::make_shared<const feed_block>(std::exchange(feed.next_block, {})));
    feed.subscribers.notify_all();
    const std::vector<pattern_subscription*> readers = feed.grants.announce();
    if (readers.size() > direct_wakeups_max) return feed.restricted_subscribers.notify_all();
    for (pattern_subscription* const reader : readers)
        reader->wake().notify();
}

/// Over the limit the oldest blocks go, of whichever feed.
void pattern_feeds::keep(pattern_feed& feed, feed_block_ptr block) {
    kept_.push_back({feed.weak_from_this(), block->memory()});
    kept_bytes_ += kept_.back().bytes;
    recent_bytes_ += kept_.back().bytes;
    feed.blocks.push_back(std::move(block));
    shrink_cache(hub_.limits().feed_bytes_max());
}

void pattern_feeds::expire_cache() noexcept {
    shrink_cache(std::exchange(recent_bytes_, 0));
}

void pattern_feeds::shrink_cache(std::size_t bytes_max) noexcept {
    for (; kept_bytes_ > bytes_max; kept_.pop_front()) {
        kept_bytes_ -= kept_.front().bytes;
        const feed_ptr oldest = kept_.front().feed.lock();
        if (!oldest) continue;
        oldest->begin = oldest->blocks.front()->items().back().place;
        oldest->blocks.pop_front();
    }
}

// ---------------------------------------------------------------- readers that are behind

/// Nobody joins a reading that has begun. The caller may have passed entries that were trimmed
/// since, and only a page from after the trim has the signal for them.
boost::asio::awaitable<feed_page> pattern_feeds::catch_up(
    feed_ptr feed, journal_position from, std::int64_t through, name_set_ptr granted
) {
    slice_request wanted = request_for(feed->key, std::move(from), granted);
    wanted.through = through;
    const auto [at, is_new] = feed->readings.try_emplace(read_key_of(wanted));
    if (!at->second) at->second = std::make_shared<shared_reading<feed_page>>();
    const auto mine = at->second;
    if (is_new) jobs_.spawn("catch up in the journal", serve_page(feed, std::move(wanted)));
    feed_page page = co_await mine->result(hub_.shard_turn());
    co_return page;
}

/// Reads again for as long as callers have joined the next reading.
boost::asio::awaitable<void> pattern_feeds::serve_page(feed_ptr feed, slice_request wanted) {
    const auto at = feed->readings.find(read_key_of(wanted));
    // Readers that were woken together ask in this turn, and stay together.
    co_await boost::asio::post(hub_.shard_turn().loop(), boost::asio::use_awaitable);
    while (at->second) {
        const auto begun = std::exchange(at->second, nullptr);
        auto reading = read_page(feed, wanted);
        co_await begun->serve(std::move(reading));
    }
    feed->readings.erase(at);
}

boost::asio::awaitable<feed_page> pattern_feeds::read_page(feed_ptr feed, slice_request wanted) {
    const shared_reads::slot mine = co_await reads_.take_slot();
    const journal_position from = wanted.from;
    auto reading =
        feed->timer
            ? read_conflated_slice(engine_, reads_.latest(), hub_.limits(), std::move(wanted))
            : read_slice(engine_, hub_.limits(), std::move(wanted));
    const journal_slice slice = co_await std::move(reading);
    co_return encode_slice(feed->key, from, slice, hub_.limits());
}

boost::asio::awaitable<feed_page>
pattern_feeds::load_table(feed_ptr feed, journal_position from, name_set_ptr granted) {
    slice_request wanted = request_for(feed->key, from, granted);
    wanted.view = &feed->key.view;
    const journal_slice slice = co_await read_table_slice(engine_, hub_, std::move(wanted));
    co_return encode_slice(feed->key, from, slice, hub_.limits());
}

boost::asio::awaitable<std::vector<read_signal>>
pattern_feeds::late_gaps(feed_ptr feed, journal_position end, name_set_ptr granted) {
    const shared_reads::slot slot = co_await reads_.take_slot();
    slice_request wanted = request_for(feed->key, std::move(end), granted);
    co_return co_await read_late_gaps(engine_, hub_.limits(), std::move(wanted));
}

void pattern_feeds::notify_all() noexcept {
    notify_watches();
    for (const auto& [key, feed] : feeds_)
        feed->notify_all();
}

boost::asio::awaitable<void> pattern_feeds::close() {
    follower_.remove_shard(shard_);
    // Other shards wait for the tasks that the follower has already posted here.
    co_await boost::asio::post(loop(), boost::asio::use_awaitable);
    co_await jobs_.join();
}

} // namespace streamld
