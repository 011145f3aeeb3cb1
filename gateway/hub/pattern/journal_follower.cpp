#include "hub/pattern/journal_follower.hpp"

#include "base/job_log.hpp"
#include "hub/pattern/pattern_feeds.hpp"
#include "hub/pattern/slice_events.hpp"

namespace streamld {

namespace {

constexpr std::chrono::milliseconds journal_retry_pause{250};
// After this many changes, all shards get a round, so that the positions of idle readers stay
// recent.
constexpr std::size_t full_update_changes = 256;

std::size_t estimate_memory(const journal_slice::piece& piece) {
    constexpr std::size_t overhead_bytes = 1024;
    std::size_t bytes = overhead_bytes;
    for (const store::event_view& event : piece.events)
        bytes += sizeof(event) + stored_bytes(event);
    return bytes;
}

} // namespace

journal_follower::journal_follower(store::log_reader& engine, fanout& changes)
    : engine_(engine), fanout_(changes), jobs_(turn_, log::failed_jobs_of("hub")) {
    fanout_.set_journal_observer(this);
}

journal_follower::~journal_follower() {
    fanout_.set_journal_observer(nullptr);
}

void journal_follower::run(const std::stop_token& stop) {
    const std::stop_callback on_stop(stop, [this] {
        boost::asio::post(loop_, [this] { work_.reset(); });
    });
    loop_.run();
}

std::size_t journal_follower::add_shard(pattern_feeds& feeds, const hub_limits& limits) {
    const std::lock_guard lock(mutex_);
    limits_ = limits;
    shards_.push_back({&feeds});
    return shards_.size() - 1;
}

void journal_follower::remove_shard(std::size_t shard) {
    const std::lock_guard lock(mutex_);
    shards_[shard].feeds = nullptr;
}

void journal_follower::follow(const name_pattern& pattern, interest by) {
    const std::lock_guard lock(mutex_);
    patterns_.add(pattern, by);
    has_patterns_ = true;
    if (by.is_feed) ++shards_[by.shard].feed_patterns;
}

void journal_follower::forget(const name_pattern& pattern, interest by) {
    const std::lock_guard lock(mutex_);
    patterns_.remove(pattern, by);
    has_patterns_ = !patterns_.empty();
    if (by.is_feed) --shards_[by.shard].feed_patterns;
    if (std::ranges::none_of(shards_, &shard_state::has_feeds)) position_ = {};
}

std::uint64_t journal_follower::request_round(std::size_t shard) {
    const std::lock_guard lock(mutex_);
    schedule();
    return shards_[shard].requested_round = rounds_started_ + 1;
}

void journal_follower::streams_changed(std::span<const std::string_view> streams) {
    const std::lock_guard lock(mutex_);
    changes_since_full_update_ += streams.size();
    if (changes_since_full_update_ >= full_update_changes) return update_all_shards();
    std::set<std::size_t> watching;
    for (const std::string_view stream : streams)
        patterns_.visit(stream, [&](const interest& match) {
            if (match.is_feed) {
                schedule();
            } else if (watching.insert(match.shard).second) {
                notify_watches(match.shard);
            }
        });
}

void journal_follower::anything_changed() {
    const std::lock_guard lock(mutex_);
    if (!patterns_.empty()) update_all_shards();
}

void journal_follower::update_all_shards() {
    changes_since_full_update_ = 0;
    for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
        shards_[shard].requested_round = rounds_started_ + 1;
        notify_watches(shard);
    }
    schedule();
}

void journal_follower::notify_watches(std::size_t shard) {
    if (pattern_feeds* const feeds = shards_[shard].feeds)
        boost::asio::post(feeds->loop(), [feeds] { feeds->notify_watches(); });
}

void journal_follower::schedule() {
    needs_round_ = true;
    if (std::exchange(is_reading_, true)) return;
    boost::asio::post(loop_, [this] { jobs_.spawn("follow the journal", read_rounds()); });
}

boost::asio::awaitable<void> journal_follower::read_rounds() {
    for (auto round = begin_round(); round; round = begin_round()) {
        try {
            co_await read_round(*round);
        } catch (const std::exception&) { // The store records its failures as incidents.
            round->error = std::current_exception();
        }
        distribute(round);
        if (!round->error) continue;
        retry_timer_.expires_after(journal_retry_pause);
        co_await retry_timer_.async_wait(boost::asio::use_awaitable);
    }
}

/// Returns null if no round is needed.
std::shared_ptr<journal_round> journal_follower::begin_round() {
    const std::lock_guard lock(mutex_);
    is_reading_ = std::exchange(needs_round_, false) && work_.owns_work() &&
                  std::ranges::any_of(shards_, &shard_state::has_feeds);
    if (!is_reading_) return nullptr;
    return std::make_shared<journal_round>(journal_round{++rounds_started_, position_});
}

boost::asio::awaitable<void> journal_follower::read_round(journal_round& round) {
    slice_request wanted{round.from};
    wanted.is_wanted = [this](std::string_view stream) { return has_feed(stream); };
    wanted.prefetches = !round.from.place.is_inside_entry();
    journal_slice slice;
    auto entries = co_await read_entries(engine_, limits_, wanted, slice);
    round.head.epoch = slice.epoch;
    round.head.place.entry = slice.head;
    round.head.origins = slice.origins;
    round.is_restart = slice.verdict != store::verdict::resolvable;
    round.is_skipped = !round.is_restart && !demand.begin_round(round.from.place, slice, limits_);
    if (round.is_restart || round.is_skipped) {
        round.to = round.head;
        co_return;
    }
    std::vector<store::journal_entry> needed, unread;
    for (store::journal_entry& entry : entries)
        (demand.should_read(entry) ? needed : unread).push_back(std::move(entry));
    co_await read_pieces(engine_, limits_, std::move(needed), wanted.key, slice);

    round.to.place = slice.scanned;
    round.pieces = std::move(slice.pieces);
    for (store::journal_entry& entry : unread)
        if (entry.position <= slice.scanned.entry)
            round.pieces.push_back({.entry = std::move(entry), .is_unread = true});
    const auto position_of = [](const journal_slice::piece& piece) { return piece.entry.position; };
    if (!unread.empty()) std::ranges::sort(round.pieces, {}, position_of);
    for (const journal_slice::piece& piece : round.pieces)
        round.memory += estimate_memory(piece);
}

bool journal_follower::has_feed(std::string_view stream) {
    const std::lock_guard lock(mutex_);
    bool is_found = false;
    patterns_.visit(stream, [&is_found](const interest& match) { is_found |= match.is_feed; });
    return is_found;
}

void journal_follower::distribute(const round_ptr& round) {
    const std::lock_guard lock(mutex_);
    if (std::ranges::none_of(shards_, &shard_state::has_feeds)) return;
    position_ = round->to;
    needs_round_ |= round->error || position_.place < round->head.place;

    std::vector<bool> has_news(shards_.size(), round->is_restart || round->is_skipped);
    for (const journal_slice::piece& piece : round->pieces)
        patterns_.visit(piece.entry.stream, [&](const interest& match) {
            has_news[match.shard] = true;
        });
    for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
        const bool is_requested = shards_[shard].requested_round >= round->number;
        if (shards_[shard].has_feeds() && (has_news[shard] || is_requested)) enqueue(shard, round);
    }
}

/// If the queue holds more than the shard could cache, one skipped round replaces all rounds since
/// the last restart.
void journal_follower::enqueue(std::size_t shard, round_ptr round) {
    shard_state& state = shards_[shard];
    if (state.queue.empty())
        boost::asio::post(state.feeds->loop(), [this, shard] { deliver(shard); });
    if (state.queued_bytes > limits_.feed_bytes_max() && !round->is_restart) {
        journal_round merged{round->number, round->from, round->to, round->head};
        merged.is_skipped = true;
        merged.error = round->error;
        for (; !state.queue.empty() && !state.queue.back()->is_restart; state.queue.pop_back()) {
            merged.from = state.queue.back()->from;
            state.queued_bytes -= state.queue.back()->memory;
        }
        round = std::make_shared<const journal_round>(std::move(merged));
    }
    state.queued_bytes += round->memory;
    state.queue.push_back(std::move(round));
}

/// Runs on the shard. It applies only one round, so that the shard serves its clients in between.
void journal_follower::deliver(std::size_t shard) {
    std::unique_lock lock(mutex_);
    shard_state& state = shards_[shard];
    pattern_feeds* const feeds = state.feeds;
    if (feeds == nullptr) return;
    const round_ptr round = std::move(state.queue.front());
    state.queue.pop_front();
    state.queued_bytes -= round->memory;
    const bool has_more = !state.queue.empty();
    for (; rounds_counted_ < round->number; ++rounds_counted_)
        feeds->hub_.shard_probes().store_read();
    lock.unlock();
    feeds->apply(*round);
    if (has_more) boost::asio::post(feeds->loop(), [this, shard] { deliver(shard); });
}

} // namespace streamld
