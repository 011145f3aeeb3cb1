#include "hub/hub.hpp"

#include "base/job_log.hpp"
#include "base/nothrow.hpp"
#include "hub/fanout.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/assert.hpp>
#include <boost/scope_exit.hpp>

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

// An event stays cached for one to two intervals. docs/operations/retention.md states the limit.
constexpr std::chrono::seconds cache_expiry_interval{4};

bool is_stale_in(const store::capture_list& captures, std::string_view stream) noexcept {
    const store::capture_status* const capture = captures.find(stream);
    return capture != nullptr && capture->is_stale();
}

} // namespace

tail_lease::tail_lease(hub& owner, std::shared_ptr<stream_tail> tail) noexcept
    : hub_(&owner), tail_(std::move(tail)) {
    ++tail_->leases;
}

tail_lease& tail_lease::operator=(tail_lease&& other) noexcept {
    if (this != &other) {
        release();
        hub_ = other.hub_;
        tail_ = std::move(other.tail_);
    }
    return *this;
}

tail_lease::~tail_lease() {
    release();
}

void tail_lease::release() noexcept {
    if (tail_ && --tail_->leases == 0) hub_->detach(*tail_);
    tail_.reset();
}

hub::hub(store::engine& log, fanout& group, turn& owner, probes& counters, hub_limits limits)
    : log_(log), fanout_(group), turn_(owner), probes_(counters), limits_(limits),
      reads_(log, owner, counters, limits_), jobs_(owner, log::failed_jobs_of("hub")),
      captures_(group.captures().all()) {}

hub::~hub() {
    BOOST_ASSERT(tails_.empty());
}

void hub::join_fanout() {
    shard_index_ = fanout_.add(*this);
    refresh_captures();
}

bool hub::is_stale(std::string_view stream) const noexcept {
    return is_stale_in(*captures_, stream) ||
           (limits_.mirrored.has(stream) && fanout_.stale_copies()->has(stream));
}

std::vector<std::string> hub::stale_copies(std::span<const std::string> among) const {
    if (limits_.mirrored.patterns.empty()) return {};
    return intersect_patterns(fanout_.stale_copies()->patterns(), among);
}

void hub::take_stale_copies(const name_set& previous, const name_set& current) {
    ++captures_version_;
    for (const auto& [stream, tails] : tails_)
        for (const auto& [format, tail] : tails)
            if (current.has(stream) != previous.has(stream)) tail->notify_all();
    if (feeds_ != nullptr) feeds_->notify_all();
}

void hub::refresh_captures() {
    const auto previous = std::exchange(captures_, fanout_.captures().all());
    evict_reinstalled_captures(*previous);
    // A problem with single rows can change the list at every poll, and concerns no subscriber.
    const auto is_same = [](const store::capture_status& a, const store::capture_status& b) {
        return a.stream == b.stream && a.is_stale() == b.is_stale();
    };
    if (std::ranges::equal(*previous, *captures_, is_same)) return;
    ++captures_version_;
    for (const auto& [stream, tails] : tails_)
        for (const auto& [format, tail] : tails)
            if (is_stale(stream) != is_stale_in(*previous, stream)) tail->notify_all();
    if (feeds_ != nullptr) feeds_->notify_all();
}

void hub::expire_caches(std::chrono::steady_clock::time_point now) noexcept {
    if (now < next_expiry_) return;
    next_expiry_ = now + cache_expiry_interval;
    by_age_.remove_if([this](stream_tail* tail) {
        tail_bytes_ -= tail->expire();
        return !tail->has_blocks();
    });
    probes_.tail_holds(tail_bytes_);
    if (feeds_ != nullptr) feeds_->expire_cache();
}

/// `streamld capture --drop-history` installs the capture again. The removed events are private, so
/// they leave the caches without waiting for expire_caches().
void hub::evict_reinstalled_captures(const store::capture_list& previous) noexcept {
    const auto is_reinstalled = [&previous](const store::capture_status& capture) {
        const store::capture_status* const before = previous.find(capture.stream);
        return before == nullptr || before->version != capture.version;
    };
    if (std::ranges::none_of(*captures_, is_reinstalled)) return;
    for (const auto& [stream, tails] : tails_) {
        const store::capture_status* const capture = captures_->find(stream);
        if (capture == nullptr || !is_reinstalled(*capture)) continue;
        for (const auto& [format, tail] : tails)
            drop_blocks(*tail);
    }
    if (feeds_ != nullptr) feeds_->shrink_cache(0);
}

tail_lease hub::attach(const std::string& stream, const tail_format& format) {
    std::shared_ptr<stream_tail>& tail = tails_[stream][format];
    if (!tail || tail->is_abandoned()) {
        tail = std::make_shared<stream_tail>(stream, format);
        // Before any reading: what commits from now on is posted here, what committed before is in
        // the log.
        fanout_.follow(shard_index_, stream, format.input());
        if (format.is_conflated())
            tail->timer = std::make_shared<conflation_timer>(
                turn_.loop(), format.view->conflate, [&ticking = *tail] { ticking.notify_all(); }
            );
    }
    return tail_lease{*this, tail};
}

const hub::tail_map& hub::tails_of(std::string_view stream) const {
    static const tail_map none;
    const auto found = tails_.find(stream);
    return found == tails_.end() ? none : found->second;
}

void hub::detach(stream_tail& tail) noexcept {
    // An abandoned tail may have been replaced, and its successor may already be gone.
    const auto of_stream = tails_.find(tail.stream());
    if (of_stream == tails_.end()) return;
    tail_map& tails = of_stream->second;
    const auto at = tails.find(tail.format());
    if (at == tails.end() || at->second.get() != &tail) return;
    if (tail.has_blocks()) by_age_.erase(tail.by_age);
    tail_bytes_ -= tail.memory();
    probes_.tail_holds(tail_bytes_);
    const auto has_same_input = [&tail](const auto& other) {
        return other.second.get() != &tail && other.first.input() == tail.format().input();
    };
    if (std::ranges::none_of(tails, has_same_input))
        fanout_.forget(shard_index_, tail.stream(), tail.format().input());
    tails.erase(at);
    if (tails.empty()) tails_.erase(of_stream);
}

/// A tail holds one log's frames, and its readers have no others from it. So with another epoch the
/// stream's tails are left: each reader looks into the store, which says whether it has a gap, and
/// goes on in a new tail if not. That is right even for what was read too early to be true now.
bool hub::is_same_log(const stream_tail& tail, std::string_view epoch) {
    if (tail.is_abandoned()) return false;
    if (tail.bounds.epoch.empty() || tail.bounds.epoch == epoch) return true;
    abandon(tail.stream());
    return false;
}

void hub::abandon(const std::string& stream) {
    reads_.share_none_begun();
    for (const auto& [format, tail] : tails_of(stream))
        abandon(*tail);
}

void hub::abandon(stream_tail& tail) noexcept {
    if (tail.has_blocks()) by_age_.erase(tail.by_age);
    tail_bytes_ -= tail.memory();
    probes_.tail_holds(tail_bytes_);
    tail.abandon();
}

void hub::restored() {
    ++captures_version_; // The restore may have undone the repair that a subscriber waits for.
    reads_.share_none_begun();
    for (const auto& [stream, tails] : tails_)
        for (const auto& [format, tail] : tails)
            abandon(*tail);
}

/// The newest frames may be ahead of the last reading of the bounds.
store::stream_bounds hub::known_bounds(const stream_tail& tail) {
    store::stream_bounds known = tail.bounds;
    if (known.exists) known.head = std::max(known.head, tail.view().last);
    return known;
}

/// False if these are another log's than the tail's.
bool hub::learn(stream_tail& tail, const store::stream_bounds& bounds) {
    // A deleted stream has no epoch, so only a lower head reveals that it has been restored.
    if (!tail.is_abandoned() && tail.bounds.epoch.empty() && bounds.head < tail.bounds.head)
        abandon(tail.stream());
    if (!is_same_log(tail, bounds.epoch)) return false;
    const bool was_closed = tail.bounds.is_closed;
    const offset_t horizon = std::max(tail.bounds.horizon, bounds.horizon);
    if (tail.bounds.epoch == bounds.epoch) {
        // What was read earlier may come later; all of it only rises.
        const offset_t head = std::max(tail.bounds.head, bounds.head);
        const bool was_abandoned = tail.bounds.is_abandoned;
        tail.bounds = bounds;
        tail.bounds.is_abandoned |= was_abandoned;
        tail.bounds.horizon = horizon;
        tail.bounds.head = head;
        tail.bounds.is_closed |= was_closed;
    } else {
        tail.bounds = bounds;
    }
    if (tail.place(bounds.head) == tail_change::hole) hint(tail, bounds.head);
    if (tail.bounds.is_closed && !was_closed) tail.notify_all();
    return true;
}

std::size_t hub::readers_of(const std::string& stream) const {
    std::size_t readers = 0;
    for (const auto& [format, tail] : tails_of(stream))
        readers += tail->subscribers.size();
    return readers;
}

void hub::release_delivered(stream_tail& tail, offset_t position) noexcept {
    if (tail.leases <= 1 && position >= tail.view().last) drop_blocks(tail);
}

void hub::drop_blocks(stream_tail& tail) noexcept {
    if (!tail.has_blocks()) return;
    by_age_.erase(tail.by_age);
    while (tail.has_blocks())
        tail_bytes_ -= tail.drop_oldest();
    probes_.tail_holds(tail_bytes_);
}

tail_change hub::add_to_tail(stream_tail& tail, const block_ptr& block, filter_batch* events) {
    const std::size_t before = tail.memory();
    const bool had_blocks = tail.has_blocks();
    const tail_change change = tail.extend(block, events);
    if (tail.memory() > before) account(tail, before, had_blocks);
    return change;
}

/// A tail that grew goes to the end of by_age_; over the limit the tail that grew longest ago loses
/// its oldest block.
void hub::account(stream_tail& tail, std::size_t memory_before, bool had_blocks) {
    tail_bytes_ = tail_bytes_ + tail.memory() - memory_before;
    if (had_blocks)
        by_age_.splice(by_age_.end(), by_age_, tail.by_age);
    else
        tail.by_age = by_age_.insert(by_age_.end(), &tail);
    while (tail_bytes_ > limits_.tail_bytes_max && !by_age_.empty()) {
        stream_tail& oldest = *by_age_.front();
        tail_bytes_ -= oldest.drop_oldest();
        if (!oldest.has_blocks()) by_age_.pop_front();
    }
    probes_.tail_holds(tail_bytes_);
}

page_request
hub::next_page(const stream_tail& tail, const cursor& reader, std::string key, offset_t round_end) {
    page_request wanted;
    wanted.stream = tail.stream();
    wanted.format = tail.format();
    wanted.after = reader.position();
    wanted.includes_kept = reader.reads_table();
    wanted.through = reader.through();
    if (reader.is_among_latest()) {
        wanted.mode = read_mode::table;
        wanted.through = reader.latest_through();
    } else if (tail.timer) {
        wanted.mode = read_mode::conflated;
        wanted.through = std::max({round_end, reader.complete_at(), reader.position()});
    }
    wanted.key = std::move(key);
    return wanted;
}

boost::asio::awaitable<page_ptr>
hub::catch_up(stream_tail& tail, cursor reader, std::string key, offset_t round_end) {
    page_request wanted = next_page(tail, reader, std::move(key), round_end);
    const bool is_whole =
        wanted.key.empty() && wanted.mode == read_mode::all && !wanted.format.view;
    // What the tail holds need not be read again; the page then fits right in front of it.
    const offset_t first = tail.view().first;
    if (is_whole && tail.has_blocks() && wanted.after < first - 1)
        wanted.through = std::min(wanted.through, first - 1);
    const page_ptr page = co_await reads_.page(std::move(wanted));
    const bool is_dense = is_whole && page->block && page->block->first() > page->bounds.horizon;
    if (learn(tail, page->bounds) && is_dense) keep_page(tail, *page);
    co_return page;
}

/// History that touches the tail becomes part of it, so that the next readers at about that place
/// find it in memory. Each reader that shares a page calls this; the tail refuses what it has.
void hub::keep_page(stream_tail& tail, const frame_page& page) {
    if (tail_bytes_ + page.block->memory() > limits_.tail_bytes_max) return;
    const std::size_t before = tail.memory();
    const bool had_blocks = tail.has_blocks();
    if (tail.prepend(page.block))
        account(tail, before, had_blocks);
    else if (add_to_tail(tail, page.block) == tail_change::extended)
        tail.notify_all();
}

/// The tail has learned the bounds.
void hub::restart(stream_tail& tail) {
    if (tail.has_blocks()) by_age_.erase(tail.by_age);
    tail_bytes_ -= tail.memory();
    tail.restart(std::max(tail.bounds.horizon, tail.view().last));
}

boost::asio::awaitable<void> hub::pause(std::chrono::milliseconds time) {
    boost::asio::steady_timer timer{turn_.loop(), time};
    pauses_.push_back(&timer);
    const auto at = std::prev(pauses_.end());
    BOOST_SCOPE_EXIT_ALL(this, at) {
        pauses_.erase(at);
    };
    co_await timer.async_wait(nothrow);
}

void hub::begin_drain() {
    is_draining_ = true;
    if (feeds_ != nullptr) feeds_->notify_all();
    for (const auto& [stream, tails] : tails_)
        for (const auto& [format, tail] : tails)
            tail->notify_all();
    for (boost::asio::steady_timer* const timer : pauses_)
        timer->cancel();
}

boost::asio::awaitable<void> hub::close() {
    is_closing_ = true;
    for (boost::asio::steady_timer* const timer : pauses_)
        timer->cancel();
    co_await jobs_.join();
    if (feeds_ != nullptr) co_await feeds_->close();
    co_await reads_.close();
}

} // namespace streamld
