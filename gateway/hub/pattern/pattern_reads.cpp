#include "hub/pattern/pattern_reads.hpp"

#include "hub/pattern/conflated_slice.hpp"
#include "hub/pattern/late_gaps.hpp"
#include "hub/pattern/pattern_feeds.hpp"
#include "hub/pattern/pattern_start.hpp"
#include "hub/pattern/table_slice.hpp"

namespace streamld {

namespace {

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
class pattern_reads::shared_slice {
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
        if (!block) {
            feed->event_bytes = slice_.mean_event_bytes();
            block = std::make_shared<feed_block>();
            event_filter filter;
            for (std::size_t i = 0; i < events_.size(); ++i)
                block->add(feed->key, from_, slice_.pieces[i], filter, events_[i]);
            block->finish();
        }
        const std::int64_t head =
            from_.place.table_stream || slice_.is_outdated ? store::offset_max : slice_.head;
        const bool reaches_head = slice_.scanned >= journal_place{head};
        return {
            slice_.verdict,
            slice_.scanned,
            reaches_head,
            block,
            head,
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

boost::asio::awaitable<pattern_opening> pattern_reads::open(feed_key key, pattern_start start) {
    pattern_opening found;
    found.feed = feeds_.attach(key);
    const journal_position head = co_await feeds_.start(found.feed);

    found.head = head.place;
    found.from = start.after.value_or(head);
    found.is_resumed = start.after && start.after->place.entry > 0;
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

boost::asio::awaitable<feed_page> pattern_reads::catch_up(
    feed_ptr feed, journal_position from, name_set_ptr granted, catch_up_options options
) {
    // For a crowd, one wider read is cheaper than a read for each key, or a conflation round for
    // each grant.
    constexpr std::size_t separate_reads_max = 16;
    const name_pattern& pattern = feed->key.pattern;
    if (options.is_in_step && feed->timer &&
        feed->restricted_subscribers.size() > separate_reads_max)
        granted = nullptr;
    slice_request wanted = request_for(feed->key, std::move(from), granted);
    if (options.is_in_step && !granted && feeds_.count(pattern) > separate_reads_max)
        wanted.key.clear();
    wanted.through = options.through;
    wanted.event_bytes = feed->event_bytes;
    const slice_key key{
        pattern, wanted.key, position_text(wanted.from), wanted.through, wanted.granted};
    // A running read would not do. The caller may have passed entries that were trimmed since it
    // began, and only a later read has the signal for them.
    auto reading = slices_.join_next(key, read_page(feed, std::move(wanted), key, options.scale));
    const slice_ptr slice = co_await std::move(reading);
    co_return slice->page_for(feed);
}

boost::asio::awaitable<pattern_reads::slice_ptr>
pattern_reads::read_page(feed_ptr feed, slice_request wanted, slice_key key, read_scale scale) {
    const read_queue::slot engine = co_await hub_.queue.take_slot();
    hub_limits remaining = hub_.queue.limits_for(engine);
    const auto room = hub_.allowance.reserve_page(scale);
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

boost::asio::awaitable<feed_page> pattern_reads::read_ahead(
    feed_ptr feed,
    journal_position from,
    std::int64_t through,
    name_set_ptr granted,
    std::unique_ptr<slice_read_ahead>& reader
) {
    // A page that is already in memory must not keep the shard from its other clients.
    co_await boost::asio::post(hub_.shard_turn().loop(), boost::asio::use_awaitable);
    slice_request wanted = request_for(feed->key, from, granted);
    wanted.through = through;
    wanted.event_bytes = feed->event_bytes;
    if (!reader || reader->position() != from.place)
        reader = std::make_unique<slice_read_ahead>(hub_);
    std::optional<journal_slice> slice = co_await reader->read(std::move(wanted));
    if (reader->is_idle()) reader.reset();
    const catch_up_options alone;
    if (!slice) co_return co_await catch_up(feed, from, granted, alone);
    shared_slice page(std::move(from), std::move(*slice), hub_.limits());
    co_return page.page_for(feed);
}

std::shared_ptr<journal_scan> pattern_reads::scan(
    const feed_ptr& feed, journal_position from, std::int64_t through, const name_set_ptr& granted
) {
    slice_request wanted = request_for(feed->key, std::move(from), granted);
    wanted.through = through;
    return std::make_shared<journal_scan>(hub_, std::move(wanted));
}

boost::asio::awaitable<feed_page>
pattern_reads::load_table(feed_ptr feed, journal_position from, name_set_ptr granted) {
    slice_request wanted = request_for(feed->key, from, granted);
    wanted.view = &feed->key.view;
    journal_slice slice = co_await read_table_slice(hub_, std::move(wanted));
    shared_slice rows(std::move(from), std::move(slice), hub_.limits());
    co_return rows.page_for(feed);
}

boost::asio::awaitable<std::vector<read_signal>>
pattern_reads::late_gaps(feed_ptr feed, journal_position end, name_set_ptr granted) {
    const read_queue::slot engine = co_await hub_.queue.take_slot();
    slice_request wanted = request_for(feed->key, std::move(end), granted);
    const hub_limits remaining = hub_.queue.limits_for(engine);
    co_return co_await read_late_gaps(*engine, remaining, std::move(wanted));
}

} // namespace streamld
