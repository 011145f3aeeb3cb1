#include "hub/hub.hpp"

#include "base/job_log.hpp"
#include "base/nothrow.hpp"
#include "hub/fanout.hpp"
#include "store/common/copy_marks.hpp"

#include <boost/asio/steady_timer.hpp>
#include <boost/assert.hpp>
#include <boost/scope_exit.hpp>

#include <algorithm>
#include <utility>

namespace streamld {

namespace {

/// True if the subscription can begin without asking the store. What this process knows may be old,
/// since another may have trimmed: so only a yes is taken from memory, and only if the next frames
/// are there, too.
bool is_at_hand(const stream_tail& tail, const opening& found, const std::string& epoch) {
    const cursor reader{found.after, store::offset_max};
    return found.bounds.exists && reader.next(tail.view()) != step::read_page &&
           store::judge(found.after, epoch, found.bounds) == store::verdict::resolvable;
}

/// True if, by what is known, one page in front of the tail is all that the subscription lacks.
bool lacks_one_page(const stream_tail& tail, const opening& found, const hub_limits& limits) {
    const offset_t missing = tail.view().first - 1 - found.after;
    return found.bounds.exists && found.after >= found.bounds.horizon && missing > 0 &&
           missing <= static_cast<offset_t>(limits.page_events_max);
}

/// Was more heard of the log than the tail knows?
bool is_behind(const stream_tail& tail) {
    return tail.hinted_head > tail.view().last || (tail.is_end_hinted && !tail.bounds.is_closed);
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
      reads_(log, owner, counters, limits_), jobs_(owner, log::failed_jobs_of("hub")) {}

hub::~hub() {
    BOOST_ASSERT(tails_.empty());
}

void hub::join_fanout() {
    shard_index_ = fanout_.add(*this);
}

tail_lease hub::attach(const std::string& stream, const tail_format& format) {
    std::shared_ptr<stream_tail>& tail = tails_[tail_key{stream, format}];
    if (!tail || tail->is_abandoned()) {
        tail = std::make_shared<stream_tail>(stream, format);
        // Before any reading: what commits from now on is posted here, what committed before is in
        // the log.
        fanout_.follow(shard_index_, stream, format.input());
        if (format.is_conflated())
            tail->timer = std::make_shared<conflation_timer>(
                turn_.loop(), format.view->conflate, [&ticking = *tail] { ticking.notify_all(); }
            );
        if (is_draining_) tail->close();
    }
    return tail_lease{*this, tail};
}

std::ranges::subrange<hub::tail_map::const_iterator> hub::tails_of(const std::string& stream
) const {
    const auto first = tails_.lower_bound(tail_key{stream, wire_format{framing::sse}});
    const auto is_another = [&stream](const auto& one) { return one.first.stream != stream; };
    return {first, std::find_if(first, tails_.end(), is_another)};
}

void hub::detach(stream_tail& tail) noexcept {
    const auto at = tails_.find(tail_key{tail.stream(), tail.format()});
    // One that was abandoned may have a successor, or have had one.
    if (at == tails_.end() || at->second.get() != &tail) return;
    if (tail.has_blocks()) by_age_.erase(tail.by_age);
    tail_bytes_ -= tail.memory();
    probes_.tail_holds(tail_bytes_);
    const auto has_same_input = [&tail](const auto& other) {
        return other.second.get() != &tail && other.first.format.input() == tail.format().input();
    };
    if (std::ranges::none_of(tails_of(tail.stream()), has_same_input))
        fanout_.forget(shard_index_, tail.stream(), tail.format().input());
    tails_.erase(at);
}

/// A tail holds one log's frames, and its readers have no others from it. So with another epoch the
/// stream's tails are left: each reader looks into the store, which says whether it has a gap, and
/// goes on in a new tail if not. That is right even for what was read too early to be true now.
bool hub::is_same_log(const stream_tail& tail, const std::string& epoch) {
    if (tail.is_abandoned()) return false;
    if (tail.bounds.epoch.empty() || tail.bounds.epoch == epoch) return true;
    abandon(tail.stream());
    return false;
}

void hub::abandon(const std::string& stream) {
    reads_.share_none_begun();
    for (const auto& [key, tail] : tails_of(stream))
        abandon(*tail);
}

void hub::abandon(stream_tail& tail) noexcept {
    if (tail.has_blocks()) by_age_.erase(tail.by_age);
    tail_bytes_ -= tail.memory();
    probes_.tail_holds(tail_bytes_);
    tail.abandon();
}

void hub::restored() {
    look_at_journal();
    reads_.share_none_begun();
    for (const auto& [key, tail] : tails_)
        abandon(*tail);
}

boost::asio::awaitable<opening> hub::open(
    std::string stream,
    store::start_point start,
    std::string epoch,
    std::string key,
    tail_format format
) {
    refuse_diverged(stream);
    opening found;
    found.tail = attach(stream, format);
    stream_tail& tail = *found.tail;
    using store::start_kind;
    if (start.kind == start_kind::after) {
        found.after = start.value;
        found.bounds = known_bounds(tail);
        // Readers who return together share this page, and then none has to ask for the bounds.
        if (key.empty() && !format.view && lacks_one_page(tail, found, limits_)) {
            const cursor reader{found.after, store::offset_max};
            co_await catch_up(tail, reader, key);
            found.bounds = known_bounds(tail);
        }
        if (is_at_hand(tail, found, epoch)) co_return found;
    }
    if (start.kind == start_kind::after || start.kind == start_kind::live) {
        found.bounds = co_await reads_.bounds(std::move(stream));
        if (start.kind == start_kind::live) found.after = found.bounds.head;
    } else {
        const bool wants_snapshot = start.kind == start_kind::snapshot;
        store::position place =
            co_await reads_.locate(std::move(stream), std::move(start), std::move(key));
        found.bounds = std::move(place.info.bounds);
        found.after = place.after;
        found.is_snapshot_trimmed =
            wants_snapshot && !place.is_before_snapshot && found.bounds.has_trimmed_snapshot;
    }
    if (found.after > found.bounds.head)
        found.bounds = co_await wait_for_copy(tail.stream(), found.bounds, found.after, epoch);
    judge(found, epoch);
    co_return found;
}

boost::asio::awaitable<opening>
hub::open_table(std::string stream, std::string epoch, std::string key, tail_format format) {
    refuse_diverged(stream);
    opening found;
    found.tail = attach(stream, format);
    table_start start = co_await reads_.start_of_table(std::move(stream), std::move(key));
    found.bounds = std::move(start.bounds);
    found.after = start.after;
    found.latest_through = start.latest_through;
    judge(found, epoch);
    co_return found;
}

boost::asio::awaitable<opening> hub::resume_table(
    std::string stream, offset_t after, offset_t through, std::string epoch, tail_format format
) {
    refuse_diverged(stream);
    opening found;
    found.tail = attach(stream, format);
    found.after = after;
    found.latest_through = through;
    // Bounds from memory will not do: the reader may have skipped rows under a newer horizon.
    found.bounds = co_await reads_.bounds(std::move(stream));
    const offset_t known = std::max(after, through);
    if (known > found.bounds.head)
        found.bounds = co_await wait_for_copy(found.tail->stream(), found.bounds, known, epoch);
    judge(found, epoch);
    co_return found;
}

boost::asio::awaitable<store::stream_bounds> hub::wait_for_copy(
    std::string stream, store::stream_bounds bounds, offset_t number, std::string epoch
) {
    using namespace std::chrono_literals;
    if (!limits_.mirrored.has(stream)) co_return bounds;
    const auto until = std::chrono::steady_clock::now() + limits_.mirrored.ahead_wait;
    for (auto time = 5ms; bounds.head < number && !bounds.is_closed;
         time = std::min(2 * time, 250ms)) {
        const bool is_late = std::chrono::steady_clock::now() >= until;
        if (is_draining_) throw store::error(store::errc::closed); // It may ask another gateway.
        if (!is_late) co_await pause(time);
        // The state is read first, because the mirror stores the events before it updates it.
        const bool is_current = limits_.mirrored.state_of(stream) == copy_state::current;
        bounds = co_await reads_.bounds(stream);
        if (!is_late) continue;
        const bool is_foreign = bounds.exists && !epoch.empty() && epoch != bounds.epoch;
        if (is_current || is_foreign || bounds.head >= number) break;
        throw store::error(
            store::errc::unavailable, "this mirror has not caught up with its upstream"
        );
    }
    co_return bounds;
}

void hub::refuse_diverged(const std::string& stream) const {
    if (limits_.mirrored.state_of(stream) != copy_state::diverged) return;
    throw store::error(
        store::errc::unavailable, "this mirror's copy has diverged from its upstream"
    );
}

boost::asio::awaitable<std::string>
hub::continued_epoch(std::string stream, std::string epoch, offset_t position) {
    if (!limits_.mirrored.has(stream)) co_return epoch;
    std::vector<std::string> names(1, store::previous_epoch_attribute);
    const auto deadline = std::chrono::steady_clock::now() + limits_.read_timeout;
    const auto found = co_await log_.describe(std::move(stream), std::move(names), deadline);
    const auto record = found.attributes.find(store::previous_epoch_attribute);
    const bool is_continued = record != found.attributes.end() &&
                              store::is_shared_history(record->second, epoch, position);
    co_return is_continued ? found.info.bounds.epoch : epoch;
}

/// Its bounds were just read.
void hub::judge(opening& found, const std::string& epoch) {
    learn(*found.tail, found.bounds);
    const cursor reader{
        found.after, store::offset_max, found.latest_through, found.tail->format().keeps_table()};
    const store::verdict verdict = reader.judge(epoch, found.bounds);
    if (verdict == store::verdict::resolvable) return;
    found.gap.emplace(found.tail->stream(), verdict, found.bounds);
    probes_.gap_told(reason_of(*found.gap));
}

boost::asio::awaitable<store::stream_bounds> hub::look(std::string stream) {
    return reads_.bounds(std::move(stream));
}

opening hub::open_at(
    const std::string& stream,
    offset_t after,
    store::stream_bounds bounds,
    const tail_format& format
) {
    opening found;
    found.tail = attach(stream, format);
    found.after = after;
    found.bounds = std::move(bounds);
    learn(*found.tail, found.bounds);
    return found;
}

/// The newest frames may be ahead of the last reading of the bounds.
store::stream_bounds hub::known_bounds(const stream_tail& tail) {
    store::stream_bounds known = tail.bounds;
    if (known.exists) known.head = std::max(known.head, tail.view().last);
    return known;
}

/// False if these are another log's than the tail's.
bool hub::learn(stream_tail& tail, const store::stream_bounds& bounds) {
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

/// A hint names no epoch, so it may be of another log than the tail's: only reading tells.
void hub::hint(stream_tail& tail, offset_t head, bool is_closed) {
    if (tail.is_abandoned()) return;
    tail.hinted_head = std::max(tail.hinted_head, head);
    tail.is_end_hinted |= is_closed;
    ++tail.hints;
    if (!tail.is_following && tail.leases > 0) {
        tail.is_following = true;
        jobs_.spawn("follow", follow(tails_.at(tail_key{tail.stream(), tail.format()})));
    }
}

void hub::take_block(const std::string& stream, wire_format format, const block_ptr& block) {
    if (format.how == framing::stored) {
        for (const auto& [key, tail] : tails_of(stream))
            if (key.format.view) extend_tail(*tail, block);
    } else if (const auto at = tails_.find(tail_key{stream, format}); at != tails_.end()) {
        extend_tail(*at->second, block);
    }
}

void hub::extend_tail(stream_tail& tail, const block_ptr& block) {
    if (!is_same_log(tail, block->epoch())) return;
    switch (add_to_tail(tail, block)) {
    case tail_change::extended:
        if (tail.bounds.epoch.empty()) {
            // The stream has come into being under its readers.
            tail.bounds.exists = true;
            tail.bounds.epoch = block->epoch();
        }
        // Ranges and closed streams wait for a known head, whether its events match or not.
        if (block->first() <= tail.bounds.head || tail.last_frame() >= block->first())
            tail.notify_all();
        break;
    case tail_change::hole:
        hint(tail, block->last());
        break;
    case tail_change::known:
        break;
    }
}

void hub::take_hint(const store::store_observer::grown_stream& grown) {
    if (grown.is_deleted) return abandon(grown.stream);
    for (const auto& [key, kept] : tails_of(grown.stream)) {
        stream_tail& tail = *kept;
        if (grown.page && !is_same_log(tail, grown.page->bounds.epoch)) continue;
        const bool has_news = !tail.view().is_placed || grown.head > tail.view().last ||
                              (grown.is_closed && !tail.bounds.is_closed);
        if (!has_news || (grown.page && take_page(tail, *grown.page))) continue;
        hint(tail, grown.head, grown.is_closed);
    }
}

/// False if the page does not continue the tail, or if a follower is reading for it already.
bool hub::take_page(stream_tail& tail, const store::event_page& page) {
    const tail_view seen = tail.view();
    // Nothing but its end is news.
    if (seen.is_placed && page.bounds.head <= seen.last) return learn(tail, page.bounds);
    const bool fits = seen.is_placed && !tail.is_following && !page.events.empty() &&
                      page.bounds.epoch == tail.bounds.epoch &&
                      page.events.front().offset <= seen.last + 1;
    if (!fits) return false;
    block_builder builder{tail.stream(), page.bounds.epoch, tail.format().input()};
    for (const store::event_view& event : page.events)
        if (event.offset > seen.last) builder.add(event);
    if (add_to_tail(tail, builder.finish({})) != tail_change::extended) return false;
    learn(tail, page.bounds);
    tail.notify_all();
    return true;
}

void hub::look_at_all() {
    look_at_journal();
    // The head may be anywhere: only a reading that begins from now on can tell.
    for (const auto& [key, tail] : tails_)
        hint(*tail, store::offset_max);
}

void hub::take_horizon(const std::string& stream, offset_t horizon) {
    for (const auto& [key, tail] : tails_of(stream))
        tail->bounds.horizon = std::max(tail->bounds.horizon, horizon);
}

std::size_t hub::readers_of(const std::string& stream) const {
    std::size_t readers = 0;
    for (const auto& [key, tail] : tails_of(stream))
        readers += tail->waiter_count();
    return readers;
}

tail_change hub::add_to_tail(stream_tail& tail, const block_ptr& block) {
    const std::size_t before = tail.memory();
    const bool had_blocks = tail.has_blocks();
    const tail_change change = tail.extend(block);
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

/// Reads what the tail lacks, until it is level with the last hint. One per tail at a time;
/// outlives the tail's leases by at most one read.
boost::asio::awaitable<void> hub::follow(std::shared_ptr<stream_tail> tail) {
    auto backoff = std::chrono::milliseconds{50};
    while (tail->leases > 0 && !tail->is_abandoned() && !is_closing_ && is_behind(*tail)) {
        bool is_failed = false;
        try {
            co_await follow_once(tail);
            backoff = std::chrono::milliseconds{50};
        } catch (const store::error&) {
            // The store's trouble is logged by its observer; readers keep their places meanwhile.
            is_failed = true;
        }
        if (is_failed) {
            co_await pause(backoff);
            backoff = std::min(backoff * 2, std::chrono::milliseconds{2000});
        }
    }
    tail->is_following = false;
}

boost::asio::awaitable<void> hub::follow_once(std::shared_ptr<stream_tail> tail) {
    const offset_t last = tail->view().last;
    const std::size_t hints = tail->hints;
    page_request wanted;
    wanted.stream = tail->stream();
    wanted.format = tail->format().input();
    wanted.after = last;
    // Not one that began before the hint came.
    const page_ptr page = co_await reads_.fresh_page(std::move(wanted));
    const bool has_heard_more = tail->hints != hints;
    if (tail->leases == 0 || !learn(*tail, page->bounds)) co_return;
    if (!has_heard_more) tail->hinted_head = std::min(tail->hinted_head, page->bounds.head);
    if (page->bounds.horizon > tail->view().last) {
        // Trimmed past our end: the readers that stand there are told by their own page.
        restart(*tail);
    } else if (page->block) {
        add_to_tail(*tail, page->block);
    }
    if (tail->view().last > last) {
        tail->notify_all();
    } else if (!has_heard_more) {
        // What was heard before the reading was of another log's life, or is known, or cannot be
        // had: somebody deleted the event's row.
        tail->hinted_head = last;
        tail->is_end_hinted = false;
    }
}

boost::asio::awaitable<page_ptr>
hub::catch_up(stream_tail& tail, cursor reader, std::string key, offset_t round_end) {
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
    if (journal_ != nullptr) journal_->notify_all();
    for (const auto& [key, tail] : tails_)
        tail->close();
    for (boost::asio::steady_timer* const timer : pauses_)
        timer->cancel();
}

boost::asio::awaitable<void> hub::close() {
    is_closing_ = true;
    for (boost::asio::steady_timer* const timer : pauses_)
        timer->cancel();
    co_await jobs_.join();
    if (journal_ != nullptr) co_await journal_->close();
    co_await reads_.close();
}

} // namespace streamld
