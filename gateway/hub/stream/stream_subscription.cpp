#include "hub/stream/stream_subscription.hpp"

#include "store/common/copy_marks.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

stream_subscription::stream_subscription(hub& owner, opening start, sink& output, transport by)
    : subscription(owner, output, start.kind, by, start.notice.has(omission::stale)),
      tail_(std::move(start.tail)),
      cursor_(start.after, start.through, start.latest_through, tail_->format().keeps_table()),
      key_(std::move(start.key)), epoch_(std::move(start.bounds.epoch)), start_(start.after),
      reported_(start.notice) {
    cursor_.expect_rows_through(start.bounds.head);
    if (tail_->timer)
        round_ = std::make_unique<conflation_round>(std::min(start.bounds.head, through()));
    tail_->subscribers.add(wakeup_, sink_);
    sink_.opened(*this);
    if (start.first_page) send_page(*start.first_page);
    is_page_filled_ = !tail_->format().view && owner.limits().memory == nullptr && !lacks_memory();
}

stream_subscription::~stream_subscription() {
    tail_->subscribers.remove(wakeup_);
}

subscription::source_state stream_subscription::poll() {
    // A tail that restarts after a trim moves without notifying its timer.
    if (round_ && tail_->view().last > std::max(timer().newest(), position()))
        timer().set_newest(tail_->view().last);
    const next_item item = find_next();
    const bool is_waiting = item == next_item::none_yet || item == next_item::in_transit;
    return {item, is_waiting || item == next_item::end_of_stream};
}

next_item stream_subscription::find_next() const noexcept {
    if (position() >= through()) return next_item::end_of_range;
    // The tail can still have trimmed events, which a page must not return.
    if (kind_ == read_kind::page)
        return is_page_complete() ? next_item::end_of_range : next_item::stored;
    if (!tail_->is_valid()) return next_item::in_doubt;

    const tail_view tail = tail_->view();
    if (!tail.is_placed || cursor_.is_among_latest()) return next_item::stored;
    // The tail may have cached the buffered page, but would send it in one batch.
    if (!buffer_.is_empty()) return next_item::stored;
    // A filtered tail does not repeat a removal. Compaction may have hidden the first one from a
    // table reader, which therefore reads the store until its table is complete.
    if (position() < cursor_.complete_at() && (tail_->format().view || position() >= tail.last))
        return next_item::stored;
    if (round_ && position() < round_->end()) return next_item::stored;
    if (tail.is_ended && position() >= tail.last) return next_item::end_of_stream;
    if (round_) return next_item::none_yet;
    if (position() < tail.first - 1) return next_item::stored;
    if (position() < tail.last) return next_item::cached;
    return position() < tail_->bounds.head ? next_item::in_transit : next_item::none_yet;
}

/// Without a view or a memory limit, the first read fills a page. A page does not mix a table's
/// rows with later changes.
bool stream_subscription::is_page_complete() const noexcept {
    const bool has_loaded_table = start_ < cursor_.latest_through() && !cursor_.is_among_latest();
    return is_page_filled_ || has_loaded_table || events_scanned_ >= scanned_events_max;
}

[[gnu::flatten]] void stream_subscription::send_cached() {
    const auto [block, from] = tail_->find_after(position());
    if (block == nullptr || (*block)->sequence(from) > through())
        return skip_to(std::min(tail_->view().last, through()));
    const auto noticed = (*block)->noticed_at();
    const bool is_counted = memory_ && memory_->counts(**block);
    const block_ptr counted = is_counted ? memory_->admit(*block, from, true) : nullptr;
    if (is_counted && !counted) return;
    send_frames(is_counted ? counted : *block, from);
    if (noticed != std::chrono::steady_clock::time_point{})
        hub_.shard_probes().reached_the_wire(hub_.shard_turn().now() - noticed);
    // Per-user streams would otherwise fill the cache with frames that nobody reads again.
    if (tail_.use_count() == 1 && position() >= tail_->view().last) tail_->drop_frames();
}

boost::asio::awaitable<std::optional<read_signal>> stream_subscription::send_stored() {
    if (!has_fixed_end(kind_) && hub_.limits().mirrored.state_of(name()) == copy_state::diverged) {
        stop(ending::store_failed);
        co_return std::nullopt;
    }
    const std::size_t batch_bytes_max = begin_batch();
    if (!tail_->is_valid()) buffer_.clear();
    if (const auto batch = buffer_.next_batch(position(), batch_bytes_max)) {
        send_page(*batch);
        co_return std::nullopt;
    }
    // A reader that started before its stream existed has the epoch of the frames that it passed.
    if (epoch_.empty() && position() != start_) epoch_ = tail_->bounds.epoch;
    // A new tail may have another epoch, so the reader joins it only if the page shows no gap.
    tail_ptr new_tail;
    if (!tail_->is_valid()) new_tail = hub_.tails.attach(name(), tail_->format());
    stream_tail& tail = new_tail ? *new_tail : *tail_;
    const offset_t round_end = round_ ? round_->end() : 0;
    page_request wanted = next_page(tail, cursor_, key_, round_end);
    wanted.through = std::min(wanted.through, page_end_);
    const read_scale scale = next_scale(cursor_.is_among_latest(), !buffer_.has_expired());
    wanted.scale = scale;
    const page_ptr page = co_await hub_.follower.catch_up(tail, std::move(wanted));

    const store::verdict gap = store::judge_read(reader(), page->bounds).gap;
    if (gap == store::verdict::foreign) {
        // A shared page may have been read before this reader's epoch began.
        const store::stream_bounds current = co_await hub_.reads.bounds(name());
        if (current.epoch == epoch_) co_return std::nullopt;
        const bool is_adopted = co_await adopt_copy_epoch();
        if (is_adopted) co_return std::nullopt;
    }
    if (!may_send()) co_return std::nullopt;
    if (gap != store::verdict::resolvable) co_return stream_gap(name(), gap, page->bounds);

    if (new_tail) {
        tail_->subscribers.remove(wakeup_);
        tail_ = std::move(new_tail);
        tail_->subscribers.add(wakeup_, sink_);
    }
    if (epoch_.empty()) epoch_ = page->bounds.epoch;
    // A reader that has received nothing yet survives a restore, which can lower the head.
    if (round_end > page->bounds.head) *round_ = conflation_round(page->bounds.head);
    note_page(*page, scale);
    send_page(buffer_.first_batch(*page, scale, batch_bytes_max, hub_.allowance));
    co_return std::nullopt;
}

/// A mirror's copy can get a new epoch and keep its events. Its readers then continue in that
/// epoch.
boost::asio::awaitable<bool> stream_subscription::adopt_copy_epoch() {
    if (!hub_.limits().mirrored.has(name())) co_return false;
    const std::vector<std::string> names(1, store::previous_epoch_attribute);
    const read_queue::slot engine = co_await hub_.queue.take_slot();
    const auto copy = co_await engine->describe(name(), names, engine.deadline);
    const auto record = copy.attributes.find(store::previous_epoch_attribute);
    const offset_t known = std::max(position(), cursor_.latest_through());
    if (record == copy.attributes.end() || !store::is_shared_history(record->second, epoch_, known))
        co_return false;
    co_return std::exchange(epoch_, copy.info.bounds.epoch) != copy.info.bounds.epoch;
}

store::reader_state stream_subscription::reader() const noexcept {
    store::reader_state state = cursor_.state(epoch_, reported_.has(omission::rows_lost));
    // A range that has reported its first events as missing starts at the oldest one that is left.
    state.may_skip = has_fixed_end(kind_) && position() == start_ &&
                     (reported_.has(omission::trimmed) || reported_.has(omission::compacted));
    if (epoch_.empty()) state.deleted_head = start_;
    return state;
}

void stream_subscription::send_page(const frame_page& page) {
    const block_ptr block =
        memory_ && page.block ? memory_->admit(page.block, 0, false) : page.block;
    if (lacks_memory()) return;
    // Up to here, a table reader skips events.
    const offset_t sparse_through =
        cursor_.reads_table() ? std::max(cursor_.latest_through(), page.bounds.horizon) : 0;
    const bool was_sparse = position() < sparse_through;
    if (was_sparse && sparse_through > cursor_.latest_through()) sink_.overtaken(sparse_through);
    cursor_.extend_to_horizon(page.bounds);
    events_scanned_ += std::max<std::size_t>(page.events_read, 1);
    if (block) send_frames(block, 0);
    skip_to(page.scanned);
    // The position shows the client that its table is complete.
    if (was_sparse && position() >= sparse_through && has_skipped_)
        send_signal(signal_kind::position);
    end_batch(block ? block->memory() : 0, page.readers);
}

/// Sends the matching frames from the index `from`, with one call for each contiguous run. A sink
/// changes nothing in the hub, so the tail keeps `block` meanwhile.
void stream_subscription::send_frames(const block_ptr& block, std::size_t from) {
    std::size_t to = block->size();
    while (to > from && block->sequence(to - 1) > through())
        --to;
    for (std::size_t begin = from; begin < to; ++begin) {
        std::size_t end = key_.empty() ? to : begin;
        while (end < to && block->key(end) == key_)
            ++end;
        if (end == begin) continue;
        sink_.frames({block, begin, end});
        cursor_.advance(block->sequence(end - 1));
        count_sent(end - begin);
        begin = end;
    }
    if (to > from) skip_to(block->sequence(to - 1));
}

void stream_subscription::skip_to(offset_t target) {
    has_skipped_ |= target > position();
    cursor_.advance(target);
    sink_.moved(position());
}

void stream_subscription::skip_unmatched() {
    if (scanned() > position()) skip_to(scanned());
}

offset_t stream_subscription::scanned() const noexcept {
    const bool is_idle = tail_->format().view && tail_->last_frame() <= position() &&
                         find_next() == next_item::cached;
    return is_idle ? std::min(tail_->view().last, through()) : position();
}

read_signal stream_subscription::signal_at_cursor(signal_kind kind) const {
    return {kind, name(), position(), tail_->bounds};
}

boost::asio::awaitable<std::int64_t> stream_subscription::read_head() {
    const store::stream_bounds current = co_await hub_.reads.bounds(name());
    co_return current.head;
}

bool stream_subscription::has_reached(std::int64_t head) const noexcept {
    return position() >= std::max(head, cursor_.complete_at());
}

std::int64_t stream_subscription::lag() const {
    return std::max<offset_t>(0, bounds().head - scanned());
}

view_options stream_subscription::view() const {
    if (tail_->format().view) return *tail_->format().view;
    return key_.empty() ? view_options() : view_options{.keys = {key_}};
}

} // namespace streamld
