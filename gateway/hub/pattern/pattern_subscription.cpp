#include "hub/pattern/pattern_subscription.hpp"

#include "hub/pattern/late_gaps.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

pattern_subscription::pattern_subscription(
    hub& owner, pattern_opening start, sink& output, pattern_options options
)
    : subscription(owner, output, options.kind, options.by, start.notice.has(omission::stale)),
      feed_(std::move(start.feed)), granted_(std::move(options.granted)),
      cursor_(std::move(start.from), start.head, has_fixed_end(options.kind)) {
    if (feed_->timer) round_ = std::make_unique<conflation_round>(cursor_.head().entry);
    join_feed();
}

pattern_subscription::~pattern_subscription() {
    leave_feed();
}

void pattern_subscription::join_feed() {
    (granted_ ? feed_->restricted_subscribers : feed_->subscribers).add(wakeup_, sink_);
    if (granted_) feed_->grants.add(*granted_, *this);
    if (!has_fixed_end(kind_)) feeds_.demand().add(cached_streams());
    cursor_.set_grant(view_feed(), granted_ != nullptr);
}

void pattern_subscription::leave_feed() {
    (granted_ ? feed_->restricted_subscribers : feed_->subscribers).remove(wakeup_);
    if (granted_) feed_->grants.remove(*granted_, *this);
    if (!has_fixed_end(kind_)) feeds_.demand().remove(cached_streams());
}

/// The names and patterns of the streams whose events the reader takes from the feed.
std::vector<std::string> pattern_subscription::cached_streams() const {
    if (round_) return {};
    return intersect_patterns(patterns_of(granted_), {&name(), 1});
}

void pattern_subscription::set_grant(const std::vector<std::string>& patterns) {
    name_set_ptr granted = narrow_grant(patterns, name());
    if (patterns_of(granted) == patterns_of(granted_)) return;
    skip_unmatched(); // The new grant applies only to later events.
    // A conflated reader would otherwise pass the entries of others only at its next tick.
    if (round_ && is_caught_up() && cursor_.has_passed_matches(view_feed()))
        skip_to({timer().newest()});
    leave_feed();
    granted_ = std::move(granted);
    slices_.reset();
    scan_.reset();
    buffer_.clear();
    join_feed();
    recheck_staleness();
}

void pattern_subscription::seek(range_place from, range_place stop) {
    if (from != range_position() || stop <= from || stop.first > scan_end_) scan_.reset();
    if (!scan_) scan_end_ = stop.first;
    cursor_.seek(from.first, from.second);
}

void pattern_subscription::expect_items(const journal_place& before, const journal_place& last) {
    if (!round_ && cursor_.is_idle_in(view_feed())) skip_to(before);
    cursor_.expect_matches(last);
}

void pattern_subscription::expect_unread() noexcept {
    cursor_.expect_unread(feed_->unread_through);
    wakeup_.notify();
}

feed_view pattern_subscription::view_feed() const noexcept {
    const feed_block_ptr* const newest = feed_->blocks.newest();
    return {
        .end = feeds_.position(),
        .begins_after = feed_->blocks.begins_after(),
        .newest = newest != nullptr ? &(*newest)->last() : nullptr,
        .unread_through = feed_->unread_through,
        .round_end = round_ ? std::optional(round_->end()) : std::nullopt,
    };
}

/// The items of other tenants do not wake a reader, so its cursor can be behind them.
const journal_place& pattern_subscription::scanned() const noexcept {
    const bool is_idle =
        granted_ && !round_ && cursor_.find_next(view_feed()) == next_item::none_yet;
    return is_idle ? std::max(cursor_.place(), feeds_.position().place) : cursor_.place();
}

journal_position pattern_subscription::position() const {
    journal_position current = cursor_.position();
    current.place = scanned();
    return current;
}

subscription::source_state pattern_subscription::poll() {
    if (round_ && is_caught_up() && cursor_.has_passed_matches(view_feed()))
        skip_to({round_->end()});
    const next_item item = cursor_.find_next(view_feed());
    if (item == next_item::none_yet && !round_) skip_to(feeds_.position().place);
    return {item, is_caught_up()};
}

void pattern_subscription::send_cached() {
    const feed_block_ptr& block = feed_->blocks.find_after(cursor_.place());
    if (send_items(block, granted_ ? cursor_.last_match() : block->last(), true))
        skip_to(block->last());
}

/// True if other readers probably ask for the same page at the same time.
bool pattern_subscription::is_in_step() const noexcept {
    return is_caught_up() && (round_ || cursor_.needs_unread(view_feed()));
}

/// A connection must first show that it keeps up.
boost::asio::awaitable<feed_page>
pattern_subscription::read_page(std::unique_ptr<slice_read_ahead>& slices, read_scale scale) {
    pattern_reads& reads = feeds_.reads();
    if (cursor_.place().table_stream) return reads.load_table(feed_, cursor_.position(), granted_);
    const bool is_fast = may_read_ahead_ && scale.halvings == 0 && sink_.output().is_streamed;
    if (!round_ && is_fast)
        return reads.read_ahead(feed_, cursor_.position(), cursor_.head().entry, granted_, slices);
    slices.reset();
    const std::int64_t through = round_ ? round_->end() : store::offset_max;
    return reads.catch_up(feed_, cursor_.position(), granted_, {through, is_in_step(), scale});
}

boost::asio::awaitable<std::optional<read_signal>> pattern_subscription::send_stored() {
    // They are kept only if this step delivers a whole page from them.
    std::unique_ptr<slice_read_ahead> slices = std::exchange(slices_, nullptr);
    if (cursor_.needs_gap_check()) co_return co_await check_late_gaps();
    cursor_.leave_feed();
    if (feed_->key.format.how == framing::scanned) co_return co_await send_scanned();
    const std::size_t batch_bytes_max = begin_batch();
    if (const auto batch = buffer_.next_batch(cursor_.place(), batch_bytes_max)) {
        send_page(*batch);
        co_return std::nullopt;
    }
    const name_set_ptr granted = granted_;
    const auto slow_at = std::chrono::steady_clock::now() + hub_.limits().read_timeout / 32;
    const bool is_shared = cursor_.place().table_stream || is_in_step();
    const read_scale scale = next_scale(is_shared, !buffer_.has_expired());
    const feed_page page = co_await read_page(slices, scale);
    // If one page is slow, a long slice could time out.
    const bool is_slow = !slices && std::chrono::steady_clock::now() > slow_at;
    may_read_ahead_ = !is_slow && !page.is_shared && page.scanned < cursor_.head();
    if (!may_send() || granted != granted_) co_return std::nullopt;
    if (page.verdict != store::verdict::resolvable) co_return pattern_gap(name(), page.verdict);
    note_page(page, scale);
    const bool is_sent =
        send_page(buffer_.first_batch(page, scale, batch_bytes_max, hub_.allowance));
    if (is_sent && may_read_ahead_) slices_ = std::move(slices);
    co_return std::nullopt;
}

boost::asio::awaitable<std::optional<read_signal>> pattern_subscription::send_scanned() {
    if (!scan_) scan_ = feeds_.reads().scan(feed_, cursor_.position(), scan_end_, granted_);
    const std::shared_ptr<journal_scan> scan = scan_;
    const journal_scan::page page = co_await scan->read();
    if (!may_send()) scan_.reset();
    if (!scan_) co_return std::nullopt;
    if (page.verdict != store::verdict::resolvable) co_return pattern_gap(name(), page.verdict);
    cursor_.begin_page(page.scanned, store::offset_max);
    count_sent(sink_.scan(page.content));
    skip_to(page.scanned);
    co_return std::nullopt;
}

/// Returns false if the sink or the memory budget did not take all of the page.
bool pattern_subscription::send_page(const feed_page& page) {
    cursor_.begin_page(page.scanned, page.gaps_through);
    const journal_place end =
        has_fixed_end(kind_) ? cursor_.head() : journal_place{store::offset_max};
    if (!send_items(page.block, end, false)) return false;
    skip_to(page.scanned);
    cursor_.end_page(page.reaches_head);
    end_batch(page.block->memory(), page.readers);
    return true;
}

boost::asio::awaitable<std::optional<read_signal>> pattern_subscription::check_late_gaps() {
    buffer_.clear(); // Later pages must not be older than this check.
    const name_set_ptr granted = granted_;
    if (has_fixed_end(kind_) && hub_.limits().replica.is_enabled)
        co_await await_loss_signals(hub_, feed_->key.pattern.prefix);
    auto gaps = co_await feeds_.reads().late_gaps(feed_, cursor_.position(), granted);
    if (!may_send() || granted != granted_) co_return std::nullopt;
    for (read_signal& gap : gaps) {
        gap.pattern = name();
        if (gap.stream.empty()) co_return gap; // The store was restored.
        gap.position = position_text(cursor_.position());
        // The load of a table reports lost rows itself, and continues through compaction.
        if (only_loads_table_ && !gap.is_deleted) continue;
        if (has_fixed_end(kind_))
            sink_.late_gap(gap);
        else
            cursor_.await_gap(gap.stream);
        if (!round_ || round_->end() >= gap.cursor) continue;
        *round_ = conflation_round(gap.cursor);
        // The feed may not have reached this entry, so it cannot rule out matches up to there.
        cursor_.expect_matches({gap.cursor});
    }
    cursor_.end_gap_check();
    co_return std::nullopt;
}

/// Sends the matching items after the cursor, with one call for each contiguous run. Returns false
/// if the sink or the memory budget did not take them all.
bool pattern_subscription::send_items(
    const feed_block_ptr& source, const journal_place& through, bool is_cached
) {
    const std::vector<feed_item>& items = source->items();
    const auto index_after = [&items](const journal_place& place) {
        const auto found = std::ranges::upper_bound(items, place, {}, &feed_item::place);
        return static_cast<std::size_t>(found - items.begin());
    };
    const std::size_t to = index_after(through);
    const std::size_t from = index_after(cursor_.place());
    const bool is_counted = memory_ && from < to && memory_->counts(*source);
    const feed_block_ptr counted = is_counted ? memory_->admit(source, from, is_cached) : nullptr;
    if (is_counted && !counted) return false;
    const feed_block_ptr& block = is_counted ? counted : source;
    for (std::size_t at = from; at < to; ++at) {
        std::size_t end = at;
        while (end < to && matches(items[end]))
            ++end;
        if (end == at) continue;
        for (const std::size_t taken = sink_.items(block, at, end); at < taken; ++at) {
            const item_kind kind = items[at].kind;
            cursor_.deliver(items[at].place);
            count_sent(kind == item_kind::event ? 1 : 0);
            if (kind == item_kind::event || kind == item_kind::ended) continue;
            hub_.shard_probes().gap_told(
                kind == item_kind::trimmed ? gap_reason::trimmed : gap_reason::epoch
            );
            cursor_.deliver_gap(items[at].stream);
        }
        if (at < end) return false;
    }
    return true;
}

bool pattern_subscription::matches(const feed_item& item) const {
    if (item.kind == item_kind::deleted && item.place.entry <= cursor_.position().began)
        return false;
    return !granted_ || granted_->has(item.stream);
}

void pattern_subscription::skip_to(const journal_place& target) {
    has_skipped_ |= cursor_.skip_to(target);
}

void pattern_subscription::skip_unmatched() {
    std::ignore = poll();
}

read_signal pattern_subscription::signal_at_cursor(signal_kind kind) const {
    return {.kind = kind, .pattern = name(), .position = position_text(cursor_.position())};
}

bool pattern_subscription::reads_stale_stream() const {
    return hub_.stale.has_any(feed_->key.pattern, granted_);
}

/// This also waits for the follower, because entries of other streams would not wake the reader.
boost::asio::awaitable<std::int64_t> pattern_subscription::read_head() {
    const pattern_start at_head{};
    journal_place head{store::offset_max};
    while (feeds_.position().place < head) {
        const pattern_opening current = co_await feeds_.reads().open(feed_->key, at_head);
        head = std::min(head, current.head);
    }
    // A conflated reader advances only to the newest entry of its own streams.
    co_return feed_->timer ? std::min(head.entry, feed_->timer->newest()) : head.entry;
}

bool pattern_subscription::has_reached(std::int64_t head) const noexcept {
    return is_caught_up() && cursor_.place() >= journal_place{head};
}

std::int64_t pattern_subscription::lag() const {
    const feed_block_ptr* const block = feed_->blocks.newest();
    const journal_place newest = std::max(
        cursor_.head(), block != nullptr ? (*block)->last() : feed_->blocks.begins_after()
    );
    return std::max<std::int64_t>(
        0, std::max(newest.entry, feed_->timer ? feed_->timer->newest() : 0) - scanned().entry
    );
}

} // namespace streamld
