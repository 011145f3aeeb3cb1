#include "hub/stream_subscription.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

stream_subscription::stream_subscription(
    hub& owner, opening found, stream_sink& to, subscription_options options
)
    : subscription(owner, to, options.by), tail_(std::move(found.tail)), sink_(to),
      options_(std::move(options)),
      cursor_(found.after, options_.through, found.latest_through, tail_->format().keeps_table()),
      began_at_(found.after) {
    cursor_.expect_rows_through(found.bounds.head);
    if (options_.epoch.empty()) options_.epoch = std::move(found.bounds.epoch);
    if (found.is_stale) staleness_ = staleness::stale;
    if (tail_->timer)
        round_ = std::make_unique<conflation_round>(std::min(found.bounds.head, through()));
    tail_->subscribers.add(wakeup_, sink_);
    sink_.opened(*this);
    if (!found.first_page) return;
    events_read_ = 0;
    give_page(*found.first_page);
}

stream_subscription::~stream_subscription() {
    tail_->subscribers.remove(wakeup_);
}

store::stream_bounds stream_subscription::bounds() const {
    return hub::known_bounds(*tail_);
}

std::int64_t stream_subscription::lag() const {
    return std::max<offset_t>(0, bounds().head - unmatched_through());
}

view_options stream_subscription::view() const {
    if (tail_->format().view) return *tail_->format().view;
    return options_.key.empty() ? view_options() : view_options{.keys = {options_.key}};
}

bool stream_subscription::report_position() {
    if (!blocked_by_sink()) skip_unmatched();
    return sink_.report_position();
}

/// Events that fail a filter do not wake its readers, so the cursor can be behind them.
offset_t stream_subscription::unmatched_through() const noexcept {
    const bool is_idle = was_caught_up_ && tail_->format().view &&
                         tail_->last_frame() <= position() && next_step() == step::send_frames;
    return is_idle ? std::min(tail_->view().last, cursor_.through()) : position();
}

void stream_subscription::skip_unmatched() {
    const offset_t through = unmatched_through();
    if (through == position()) return;
    cursor_.advance(through);
    sink_.moved(through);
}

/// A filtered tail does not repeat a removal. Compaction may have hidden the first one from a table
/// reader, which therefore stays with the store until its table is complete.
[[gnu::flatten]] step stream_subscription::next_step() const noexcept {
    tail_view seen = tail_->view();
    if (tail_->format().view) seen.first = std::max(seen.first, cursor_.complete_at() + 1);
    return cursor_.next(seen);
}

/// A conflated reader sees the tail only up to the end of its round.
step stream_subscription::next_conflated_step() {
    conflation_timer& timer = *tail_->timer;
    tail_view seen = tail_->view();
    if (seen.last > std::max(timer.newest(), position())) timer.set_newest(seen.last);
    const bool is_response_complete = options_.is_read || (options_.is_page && has_delivered_);
    if (was_caught_up_ && position() >= round_->end() && !is_response_complete)
        round_->start_next(timer, position(), has_delivered_);
    round_->skip_tick(timer);
    seen.is_ended &= position() >= seen.last;
    seen.last = round_->end();
    seen.first = seen.last + 1;
    return cursor_.next(seen);
}

/// A page reads only the store, because the tail can still have trimmed events. Without a view, its
/// first read has filled it. It does not mix a table's rows with later changes.
step stream_subscription::next_page_step() const noexcept {
    const bool has_loaded_table =
        began_at_ < cursor_.latest_through() && !cursor_.is_among_latest();
    const bool is_complete = !tail_->format().view || has_loaded_table || position() >= through() ||
                             events_read_ >= scanned_events_max;
    return is_complete ? step::finish : step::read_page;
}

boost::asio::awaitable<std::optional<ending>> stream_subscription::deliver() {
    for (;;) {
        const step next = send_cached();
        if (next == step::wait_for_more) co_return std::nullopt;
        if (next == step::finish) co_return why_over();
        if (next == step::end) co_return tell_end();
        if (next == step::wait_for_gate) {
            co_await wait_for_gate();
            continue;
        }
        if (staleness_ == staleness::locating_repair) {
            co_await locate_repair();
            continue;
        }
        const std::optional<ending> ended = co_await take_page();
        if (ended) co_return ended;
    }
}

/// Invariant: the sink has received exactly the matching events up to cursor_.
step stream_subscription::send_cached() {
    for (;;) {
        if (const auto blocked = blocked_by_sink()) {
            if (round_) round_->skip_tick(*tail_->timer);
            if (stopped_ == ending::finished) skip_unmatched(); // A long-poll has timed out.
            return *blocked;
        }
        if (events_read_) return next_page_step();
        if (track_staleness()) return step::read_page;
        const step next = round_ ? next_conflated_step() : next_step();
        if (next == step::send_frames) {
            send_from_tail();
        } else if ((next == step::wait_for_more || next == step::end) && !was_caught_up_) {
            was_caught_up_ = true;
            sink_.caught_up(cursor_.position());
        } else if (next == step::wait_for_more && options_.is_page && is_whole_page()) {
            return step::finish;
        } else {
            // A range, a page or a repair ends at a known head, even if its events do not match.
            if (cursor_.through() != store::offset_max ||
                staleness_ == staleness::delivering_repair || (options_.is_page && has_delivered_))
                tail_->wake_on_any_event();
            return next;
        }
    }
}

bool stream_subscription::reads_stale_stream() const {
    return hub_.is_stale(name());
}

boost::asio::awaitable<std::int64_t> stream_subscription::read_head() {
    const store::stream_bounds current = co_await hub_.look(name());
    co_return current.head;
}

bool stream_subscription::has_reached(std::int64_t head) const noexcept {
    return position() >= std::max(head, cursor_.complete_at());
}

void stream_subscription::report_staleness(bool is_stale) {
    sink_.staleness(is_stale);
    if (!sink_.wants_more()) wake().notify(); // The signal has completed a long-poll.
}

/// The tail grows piece by piece where a commit is large. The head that the store told is never in
/// the middle of one.
bool stream_subscription::is_whole_page() const noexcept {
    return has_delivered_ && position() >= (round_ ? round_->end() : tail_->bounds.head);
}

/// Why send_cached() said `finish`.
ending stream_subscription::why_over() const noexcept {
    if (stopped_) return *stopped_;
    if (sink_.is_gone()) return sink_.why_gone();
    const bool is_complete = !sink_.wants_more() || cursor_.position() >= cursor_.through() ||
                             events_read_ || (options_.is_page && is_whole_page());
    return is_complete ? ending::finished : ending::shutdown;
}

ending stream_subscription::tell_end() {
    sink_.ended(cursor_.position(), tail_->bounds.is_abandoned);
    return ending::finished;
}

void stream_subscription::send_from_tail() {
    const auto [block, from] =
        tail_->format().view ? tail_->find_after(position()) : tail_->find(position() + 1);
    if (block == nullptr || (*block)->sequence(from) > cursor_.through()) {
        cursor_.advance(std::min(tail_->view().last, cursor_.through()));
        return sink_.moved(position());
    }
    const auto noticed = (*block)->noticed_at();
    give(*block, from);
    if (noticed != std::chrono::steady_clock::time_point{})
        hub_.shard_probes().reached_the_wire(hub_.shard_turn().now() - noticed);
    hub_.release_delivered(*tail_, position());
}

/// Gives the frames from index `from` on, up to `through`, in runs that the key lets pass. The
/// tail keeps the block meanwhile, since a sink changes nothing in the hub.
void stream_subscription::give(const block_ptr& block, std::size_t from) {
    std::size_t to = block->size();
    while (to > from && block->sequence(to - 1) > cursor_.through())
        --to;
    std::size_t given = 0;
    const auto passes = [&](std::size_t i) {
        return options_.key.empty() || block->key(i) == options_.key;
    };
    for (std::size_t begin = from; begin < to;) {
        if (!passes(begin)) {
            ++begin;
            continue;
        }
        std::size_t end = options_.key.empty() ? to : begin + 1;
        while (end < to && passes(end))
            ++end;
        sink_.frames({block, begin, end});
        given += end - begin;
        begin = end;
    }
    if (to > from) cursor_.advance(block->sequence(to - 1));
    sink_.moved(cursor_.position());
    has_delivered_ |= given > 0;
    hub_.shard_probes().delivered(options_.by, given);
}

void stream_subscription::move_to(tail_lease successor) {
    tail_->subscribers.remove(wakeup_);
    tail_ = std::move(successor);
    tail_->subscribers.add(wakeup_, sink_);
}

boost::asio::awaitable<std::optional<ending>> stream_subscription::take_page() {
    if (!options_.is_read && hub_.limits().mirrored.state_of(name()) == copy_state::diverged)
        co_return ending::store_failed;
    // A reader that began before its stream belongs to the log whose frames it has passed.
    if (options_.epoch.empty() && cursor_.position() != began_at_)
        options_.epoch = tail_->bounds.epoch;
    // In place of an abandoned tail. It may hold another log's frames, so this reader follows it
    // only once a page has told that the log is still its own.
    tail_lease successor;
    if (tail_->is_abandoned()) successor = hub_.attach(tail_->stream(), tail_->format());
    stream_tail& tail = successor ? *successor : *tail_;
    const offset_t round_end = round_ ? round_->end() : 0;
    page_ptr page;
    std::optional<store::errc> fault;
    try {
        page = co_await hub_.catch_up(tail, cursor_, options_.key, round_end);
        if (lost_in(*page) == store::verdict::foreign) {
            // A shared page may have been read before this reader's epoch began.
            const store::stream_bounds now = co_await hub_.look(tail.stream());
            if (now.epoch == options_.epoch) co_return std::nullopt;
            const offset_t known = std::max(cursor_.position(), cursor_.latest_through());
            std::string epoch = co_await hub_.continued_epoch(name(), options_.epoch, known);
            if (epoch != options_.epoch) {
                options_.epoch = std::move(epoch);
                co_return std::nullopt;
            }
        }
    } catch (const store::error& caught) {
        fault = caught.which(); // Not logged here: the store's trouble is, once.
    }
    if (fault) {
        const std::optional<ending> ended = co_await wait_out(*fault);
        co_return ended;
    }
    outage_.end();
    if (stopped_ || sink_.is_gone() || is_held_back()) co_return std::nullopt;
    if (const auto lost = lost_in(*page)) co_return tell_gap(*lost, page->bounds);
    if (successor) move_to(std::move(successor));
    if (options_.epoch.empty()) options_.epoch = page->bounds.epoch;
    // A reader that has received nothing yet survives a restore, which can lower the head.
    if (round_end > page->bounds.head) *round_ = conflation_round(page->bounds.head);
    if (staleness_ == staleness::delivering_repair && repair_end_ > page->bounds.head)
        recheck_staleness();
    give_page(*page);
    co_return std::nullopt;
}

void stream_subscription::give_page(const frame_page& page) {
    // Up to here, a table reader skips events.
    const offset_t sparse_through =
        cursor_.reads_table() ? std::max(cursor_.latest_through(), page.bounds.horizon) : 0;
    const bool was_sparse = cursor_.position() < sparse_through;
    if (was_sparse && sparse_through > cursor_.latest_through()) sink_.overtaken(sparse_through);
    cursor_.extend_to_horizon(page.bounds);
    if (events_read_) *events_read_ += std::max<std::size_t>(page.events_read, 1);
    if (page.block) give(page.block, 0);
    cursor_.advance(page.scanned);
    sink_.moved(cursor_.position());
    if (was_sparse && cursor_.position() >= sparse_through) sink_.passed_latest();
}

/// A subscription keeps its place while the store is away for a while; then, and a read at once, it
/// is told to come back.
boost::asio::awaitable<std::optional<ending>> stream_subscription::wait_out(store::errc fault) {
    const auto pause = outage_.next_pause(fault, hub_.limits().outage_patience);
    if (!pause || options_.is_read || hub_.is_draining()) co_return ending::store_failed;
    co_await hub_.pause(*pause);
    co_return std::nullopt;
}

std::optional<store::verdict> stream_subscription::lost_in(const frame_page& page) const {
    // The table was empty because its stream was deleted, and a restore has brought its rows back.
    const bool is_undeleted =
        options_.epoch.empty() && page.bounds.exists && page.bounds.floor() < began_at_;
    if (is_undeleted && cursor_.reads_table()) return store::verdict::foreign;
    const store::verdict now = cursor_.judge(options_.epoch, page.bounds);
    if (cursor_.has_compaction_gap(page.bounds)) return now;
    const bool may_skip = options_.is_read && cursor_.position() == began_at_;
    const bool goes_on =
        now == store::verdict::resolvable || (may_skip && now != store::verdict::foreign);
    return goes_on ? std::nullopt : std::optional{now};
}

ending stream_subscription::tell_gap(store::verdict why, const store::stream_bounds& bounds) {
    const gap_signal signal{tail_->stream(), why, bounds};
    sink_.gap(signal);
    hub_.shard_probes().gap_told(reason_of(signal));
    return ending::gap;
}

} // namespace streamld
