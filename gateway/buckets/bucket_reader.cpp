#include "buckets/bucket_reader.hpp"

#include <boost/asio/post.hpp>
#include <boost/scope_exit.hpp>

#include <algorithm>

namespace streamld {

namespace {

using boost::asio::awaitable;

constexpr std::int64_t segment_work_min = 4096; // See bucket_sink::segment_work().
// A read whose range is cached scans only the two ends, and sometimes a new segment.
constexpr int short_read_segments_max = 4;
constexpr std::size_t known_streams_max = 10'000;

std::string cache_key_of(const bucket_range& range, const sample_selection& selection) {
    std::string key;
    const auto add_list = [&key](const std::vector<std::string>& texts) {
        for (const std::string& text : texts)
            key.append(std::to_string(text.size())).append(":").append(text);
        key += ';';
    };
    add_list({range.name, range.epoch, range.filter.key_prefix});
    add_list(range.granted);
    add_list(range.filter.keys);
    add_list(selection.fields);
    add_list(selection.labels);
    add_list(
        selection.time_field ? std::vector{*selection.time_field} : std::vector<std::string>()
    );
    for (const payload_condition& condition : range.filter.conditions)
        add_list({condition.pointer, condition.value});
    return key;
}

/// The result can be called on any thread.
std::function<void()>
waker_of(std::shared_ptr<subscription*> source, boost::asio::io_context& loop) {
    return [source = std::move(source), &loop] {
        boost::asio::post(loop, [source] {
            if (*source != nullptr) (*source)->wake().notify();
        });
    };
}

} // namespace

bucket_reader::bucket_reader(
    services shard,
    bucket_range range,
    const sample_selection& selection,
    std::int64_t assumed_step_max_ms,
    bucket_result& result
)
    : shard_(shard), range_(std::move(range)), assumed_step_max_ms_(assumed_step_max_ms),
      result_(result), sink_(selection, result, range_, shard.cache.segment_bytes_max()),
      cached_(
          shard.cache,
          cache_key_of(range_, selection),
          range_.from,
          range_.to,
          waker_of(source_, shard.owner.shard_turn().loop())
      ),
      position_(range_.from) {}

awaitable<ending> bucket_reader::run(subscription& source) {
    // The subscription would otherwise handle each notification itself while the sink is not ready.
    source.wake().handle_first(nullptr, nullptr);
    *source_ = &source;
    BOOST_SCOPE_EXIT_ALL(this) {
        *source_ = nullptr;
        shard_.turn.stop_waiting();
    };
    const std::function<bool()> has_turn = [this] { return shard_.turn.has_turn(); };
    std::optional<ending> ended;
    while (!ended) {
        shard_.turn.request(remaining_work(), source.wake());
        if (!has_turn()) {
            cached_.release();
            ended = co_await wait_until(has_turn);
        }
        if (ended) break;
        // At the end of the range, the subscription checks for late gaps, and then finishes.
        const bool has_more = position_ < range_.to && sink_.wants_more();
        if (!has_more) cached_.release();
        auto step = has_more ? take_step() : deliver_page(position_);
        ended = co_await std::move(step);
        shard_.reserve_memory();
    }
    cached_.release();
    if (ended == ending::finished) co_await coarsen_stored();
    co_return *ended;
}

/// Estimates the number of segments that are still to be scanned. Short reads have no order.
double bucket_reader::remaining_work() const noexcept {
    if (scanned_segments_ < short_read_segments_max) return 0;
    const auto passed = static_cast<double>(position_.first - range_.from.first + 1);
    return scanned_segments_ * static_cast<double>(range_.to.first - position_.first) / passed;
}

/// Passes one segment, or waits until another read has scanned it.
bucket_reader::outcome bucket_reader::take_step() {
    segment_ptr known = cached_.find(position_);
    if (known) note_scan(known->read_began_at, known->scanned_at);
    if (known && !known->sources.empty()) {
        const bool is_current = co_await are_unchanged(known->sources);
        if (!is_current) cached_.erase(std::exchange(known, nullptr));
    }
    auto merged = merge_result::needs_events;
    if (known && known->from == position_ && known->to <= range_.to)
        merged = result_.summary.merge(*known, assumed_step_max_ms_);
    if (merged == merge_result::merged) {
        report_losses(*known);
        position_ = known->to;
        if (std::exchange(is_in_long_scan_, false)) cached_.release();
        if (slice_.is_over()) co_await slice_.yield();
        co_return std::nullopt;
    }
    const bool records = (!known || merged == merge_result::too_coarse) &&
                         !(position_ == range_.from && range_.may_skip_start);
    // Only a long scan makes others wait. At the head of a stream, each read needs other events.
    if (cached_.begin_scan(position_, records && is_in_long_scan_))
        co_return co_await scan_segment(records);
    shard_.turn.release();
    const std::function<bool()> is_released = [this] { return !cached_.is_waiting(); };
    co_return co_await wait_until(is_released);
}

/// A trim or a deletion removes a stream's events from the middle of a pattern's range.
awaitable<bool> bucket_reader::are_unchanged(const journal_sources& sources) {
    if (bounds_.size() > known_streams_max) bounds_.clear();
    std::vector<std::string> unknown;
    for (const auto& source : sources)
        if (bounds_.try_emplace(source.first).second) unknown.push_back(source.first);
    if (!unknown.empty()) {
        read_queue& queue = shard_.owner.queue;
        auto streams = co_await queue.run(
            queue.deadline(), &store::log_reader::named_streams, std::move(unknown)
        );
        for (store::stream_info& info : streams)
            bounds_[info.stream] = std::move(info.bounds);
    }
    co_return std::ranges::all_of(sources, [this](const auto& source) {
        const store::stream_bounds& now = bounds_.at(source.first);
        return now.epoch == source.second.epoch && now.horizon <= source.second.after;
    });
}

/// A scan omits the entries that were trimmed after bounds_ was read, and finds that loss in a
/// later segment. The summary of another read may lack it, so it must be checked against new
/// bounds.
void bucket_reader::note_scan(clock::time_point read_began_at, clock::time_point scanned_at) {
    if (newer_read_ && newer_read_ != read_began_at) {
        bounds_.clear();
        bounds_since_ = clock::now();
        newer_read_.reset();
    }
    if (scanned_at > bounds_since_) newer_read_ = read_began_at;
}

/// Gives the same notice as a scan of the segment. Events that precede `since` are not missed.
void bucket_reader::report_losses(const segment_summary& segment) {
    for (const journal_loss& loss : segment.losses) {
        if (!range_.is_affected_by(loss)) continue;
        // Another read may have stored the segment after this one had read the bounds.
        store::stream_bounds bounds = bounds_.at(loss.stream);
        bounds.horizon = segment.sources.at(loss.stream).after;
        result_.omitted.add(store::judge_read({.position = loss.after}, bounds).omitted);
    }
}

bucket_reader::outcome bucket_reader::scan_segment(bool records) {
    note_scan(began_at_, clock::time_point::max());
    const range_place from = position_;
    sink_.begin_segment(records);
    range_place stop;
    do {
        stop = cached_.next_boundary(position_, range_.to);
        const std::optional<ending> ended = co_await deliver_page(stop);
        if (ended) co_return ended;
        position_ = std::min((*source_)->range_position(), stop);
        is_in_long_scan_ = position_.first - from.first + sink_.segment_work() >= segment_work_min;
        co_await slice_.yield(); // Cached pages arrive without any wait.
    } while (position_ < stop && (!is_in_long_scan_ || !sink_.may_end_segment()));
    ++scanned_segments_;

    // A short segment at the end of the range would be followed by another one for each read.
    if (position_ == range_.to && !is_in_long_scan_) co_return std::nullopt;
    auto segment = sink_.finish_segment(from, position_);
    if (!segment) co_return std::nullopt;
    segment->read_began_at = began_at_;
    segment->scanned_at = clock::now();
    if (segment->memory() > shard_.cache.segment_bytes_max()) segment->drop_rows();
    const auto shared = std::make_shared<const segment_summary>(std::move(*segment));
    cached_.store(shared);
    stored_.push_back(shared);
    co_return std::nullopt;
}

bucket_reader::outcome bucket_reader::deliver_page(range_place stop) {
    subscription& source = **source_;
    source.seek(position_, stop);
    sink_.accept_page(stop);
    for (;;) {
        const std::optional<ending> ended = co_await source.advance();
        if (ended || !sink_.is_ready()) co_return ended;
        co_await source.wake().wait();
    }
}

/// The sink is not ready, so the subscription only reports whether it has ended.
bucket_reader::outcome bucket_reader::wait_until(std::function<bool()> is_over) {
    subscription& source = **source_;
    source.seek(position_, position_); // Only the reads that work may hold slices.
    const auto deadline = watchdog::clock::now() + shard_.owner.limits().outage_patience;
    const watchdog::member timer(shard_.timers, [&](watchdog::clock::time_point now) {
        if (shard_.owner.is_draining()) source.stop(ending::shutdown);
        if (now >= deadline) source.stop(ending::store_failed);
    });
    while (!is_over()) {
        const std::optional<ending> ended = co_await source.advance();
        if (ended) co_return ended;
        co_await source.wake().wait();
    }
    co_return std::nullopt;
}

/// An automatic step is known only at the end, so the first segments are finer than necessary.
awaitable<void> bucket_reader::coarsen_stored() {
    for (const auto& each : stored_) {
        const segment_ptr fine = each.lock();
        if (auto coarse = fine ? sink_.coarsen(*fine) : std::nullopt)
            cached_.store(std::make_shared<const segment_summary>(std::move(*coarse)), fine);
        if (slice_.is_over()) co_await slice_.yield();
    }
}

} // namespace streamld
