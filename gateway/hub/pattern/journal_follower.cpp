#include "hub/pattern/journal_follower.hpp"

#include "hub/pattern/pattern_feeds.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <set>

namespace streamld {

namespace {

constexpr std::chrono::milliseconds journal_retry_pause{250};
// After this many changes, all shards get a round, so that the positions of idle readers stay
// recent.
constexpr std::size_t full_update_changes = 256;

} // namespace

journal_follower::journal_follower(store::engine& log, fanout& changes)
    : engine_(log), fanout_(changes) {
    fanout_.set_journal_observer(this);
}

journal_follower::~journal_follower() {
    fanout_.set_journal_observer(nullptr);
}

std::size_t journal_follower::add_shard(pattern_feeds& feeds) {
    const std::lock_guard lock(mutex_);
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
    needs_round_ = true;
    schedule(shard);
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
                needs_round_ = true;
                schedule(match.shard);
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
    needs_round_ = true;
    schedule(0);
}

void journal_follower::notify_watches(std::size_t shard) {
    if (pattern_feeds* const feeds = shards_[shard].feeds)
        boost::asio::post(feeds->loop(), [feeds] { feeds->notify_watches(); });
}

void journal_follower::schedule(std::size_t preferred_shard) {
    for (std::size_t i = 0; i < shards_.size() && needs_round_ && open_tasks_ == 0; ++i) {
        const std::size_t shard = (preferred_shard + i) % shards_.size();
        if (!shards_[shard].has_feeds()) continue;
        pattern_feeds* const feeds = shards_[shard].feeds;
        ++open_tasks_;
        boost::asio::post(feeds->loop(), [this, feeds, shard] {
            feeds->jobs_.spawn("follow the journal", read_round(feeds->hub_, shard));
        });
    }
}

void journal_follower::end_task(std::size_t shard) {
    const std::lock_guard lock(mutex_);
    --open_tasks_;
    schedule(shard);
}

boost::asio::awaitable<void> journal_follower::read_round(hub& reader, std::size_t shard) {
    const std::shared_ptr<journal_round> round = begin_round();
    slice_request wanted{round->from};
    wanted.is_wanted = [this](std::string_view stream) { return is_wanted(stream); };
    reader.shard_probes().store_read();
    try {
        round->slice = co_await read_slice(engine_, reader.limits(), std::move(wanted));
    } catch (const std::exception&) { // The store's observer has logged it.
        round->error = std::current_exception();
    }
    distribute(round);
    if (round->error) co_await reader.pause(journal_retry_pause);
    end_task(shard);
}

std::shared_ptr<journal_round> journal_follower::begin_round() {
    const std::lock_guard lock(mutex_);
    needs_round_ = false;
    return std::make_shared<journal_round>(journal_round{++rounds_started_, position_});
}

bool journal_follower::is_wanted(std::string_view stream) {
    const std::lock_guard lock(mutex_);
    bool has_feed = false;
    patterns_.visit(stream, [&has_feed](const interest& match) { has_feed |= match.is_feed; });
    return has_feed;
}

void journal_follower::distribute(const std::shared_ptr<const journal_round>& round) {
    const std::lock_guard lock(mutex_);
    if (std::ranges::none_of(shards_, &shard_state::has_feeds)) return;
    const journal_slice& slice = round->slice;
    const bool is_restart = slice.verdict != store::verdict::resolvable;
    if (!round->error) {
        position_ = is_restart ? round->head() : round->from;
        if (!is_restart) position_.place = slice.scanned;
    }
    needs_round_ |= round->error || position_.place < journal_place{slice.head};

    std::vector<bool> has_news(shards_.size(), is_restart);
    for (const journal_slice::piece& piece : slice.pieces)
        patterns_.visit(piece.entry.stream, [&](const interest& match) {
            has_news[match.shard] = true;
        });
    for (std::size_t shard = 0; shard < shards_.size(); ++shard) {
        const shard_state& state = shards_[shard];
        if (!state.has_feeds() || (!has_news[shard] && state.requested_round < round->number))
            continue;
        ++open_tasks_;
        boost::asio::post(state.feeds->loop(), [this, feeds = state.feeds, round, shard] {
            feeds->apply(*round);
            end_task(shard);
        });
    }
}

} // namespace streamld
