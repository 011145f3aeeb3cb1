#include "hub/live/fanout.hpp"

#include "base/log.hpp"
#include "hub/live/stale_streams.hpp"
#include "hub/live/tail_follower.hpp"

#include <boost/asio/post.hpp>

#include <algorithm>
#include <memory>
#include <utility>

namespace streamld {

namespace {

using observer = store::store_observer;

[[gnu::cold]] std::vector<observer::grown_stream>
heads_of(std::span<const observer::committed_append> appends) {
    std::vector<observer::grown_stream> streams(appends.size());
    for (std::size_t i = 0; i < appends.size(); ++i) {
        streams[i].stream = appends[i].stream;
        streams[i].head = appends[i].first + std::ssize(appends[i].events) - 1;
    }
    return streams;
}

} // namespace

std::size_t fanout::add(receiver shard, bool has_memory_limit) {
    const std::lock_guard lock{mutex_};
    shards_.push_back(shard);
    has_memory_limit_ = has_memory_limit;
    return shards_.size() - 1;
}

void fanout::close() {
    const std::lock_guard lock{mutex_};
    shards_.clear();
    followed_.clear();
    journal_ = nullptr;
}

void fanout::follow(std::size_t shard, const std::string& stream, wire_format format) {
    const std::lock_guard lock{mutex_};
    auto& formats = followed_[stream].formats;
    auto at = std::find_if(formats.begin(), formats.end(), [&](const followed_format& one) {
        return one.format == format;
    });
    if (at == formats.end()) {
        formats.push_back({format, {}});
        at = std::prev(formats.end());
    }
    at->shards[shard] = true;
}

void fanout::forget(std::size_t shard, const std::string& stream, wire_format format) {
    const std::lock_guard lock{mutex_};
    const auto of_stream = followed_.find(stream);
    if (of_stream == followed_.end()) return;
    auto& formats = of_stream->second.formats;
    for (followed_format& one : formats)
        if (one.format == format) one.shards[shard] = false;
    const auto is_unused = [](const followed_format& one) { return one.shards.none(); };
    formats.erase(std::remove_if(formats.begin(), formats.end(), is_unused), formats.end());
    if (formats.empty()) followed_.erase(of_stream);
}

void fanout::set_journal_observer(journal_observer* observer) {
    const std::lock_guard lock{mutex_};
    journal_ = observer;
}

template <class Call>
void fanout::post_to_shards(Call call) {
    const std::lock_guard lock{mutex_}; // A shard's loop lives as long as it is in the list.
    for (const receiver& shard : shards_)
        boost::asio::post(shard.loop, [shard, call] { call(shard); });
}

template <class Change>
void fanout::wake_feeds(std::span<const Change> changes) {
    const std::lock_guard lock{mutex_};
    if (journal_ == nullptr || !journal_->has_patterns()) return;
    std::vector<std::string_view> streams;
    streams.reserve(changes.size());
    for (const Change& change : changes)
        streams.emplace_back(change.stream);
    journal_->streams_changed(streams);
}

/// Returns no encoder if nobody follows any of the streams.
std::optional<commit_encoder> fanout::select_followed(std::span<const committed_append> appends) {
    std::optional<commit_encoder> encoder;
    const std::lock_guard lock{mutex_};
    if (followed_.empty()) return encoder;
    for (std::size_t i = 0; i < appends.size(); ++i) {
        const auto found = followed_.find(appends[i].stream);
        if (found == followed_.end()) continue;
        if (!encoder) encoder.emplace(appends, shards_.size());
        // An index from an earlier commit cannot pass the test below, because this loop would have
        // replaced it when it visited that append.
        const std::size_t previous = std::exchange(found->second.last_append, i);
        if (previous < i && appends[previous].stream == appends[i].stream) {
            encoder->link(previous, i);
        } else {
            for (const followed_format& followers : found->second.formats)
                encoder->select(i, followers);
        }
    }
    return encoder;
}

void fanout::committed(std::span<const committed_append> appends) noexcept {
    // The frames of a huge batch, once for each format, could exceed a memory limit. Subscribers
    // read such a commit from the store, as they do with that of another program.
    const auto is_huge = [](const committed_append& append) {
        return append.events.size() > 10'000;
    };
    if (has_memory_limit_ && std::ranges::any_of(appends, is_huge)) return grown(heads_of(appends));
    wake_feeds(appends);
    auto encoder = select_followed(appends);
    if (!encoder) return;
    auto by_shard = std::move(*encoder).encode();
    const std::lock_guard lock{mutex_};
    if (shards_.empty()) return; // Closed meanwhile: their loops may be gone.
    for (std::size_t i = 0; i < by_shard.size(); ++i) {
        if (by_shard[i].empty()) continue;
        boost::asio::post(
            shards_[i].loop,
            [&follower = shards_[i].follower, blocks = std::move(by_shard[i])] {
                for (const block_ptr& block : blocks)
                    follower.on_commit(block);
            }
        );
    }
}

bool fanout::is_followed(std::string_view stream) noexcept {
    const std::lock_guard lock{mutex_};
    return followed_.find(stream) != followed_.end();
}

void fanout::grown(std::vector<grown_stream> streams) noexcept {
    wake_feeds<grown_stream>(streams);
    std::erase_if(streams, [this](const grown_stream& one) { return !is_followed(one.stream); });
    if (streams.empty()) return;
    const auto followed = std::make_shared<const std::vector<grown_stream>>(std::move(streams));
    post_to_shards([followed](const receiver& shard) {
        for (const grown_stream& one : *followed)
            shard.follower.on_notification(one);
    });
}

void fanout::look_at_all() noexcept {
    journal_advanced();
    post_to_shards([](const receiver& shard) { shard.follower.on_lost_notifications(); });
}

void fanout::journal_advanced() noexcept {
    const std::lock_guard lock{mutex_};
    if (journal_ != nullptr) journal_->anything_changed();
}

void fanout::restored() noexcept {
    journal_advanced();
    post_to_shards([](const receiver& shard) {
        shard.stale.on_restore();
        shard.follower.on_restore();
    });
}

void fanout::trimmed(const std::string& stream, offset_t horizon) {
    post_to_shards([stream, horizon](const receiver& shard) {
        shard.follower.on_trim(stream, horizon);
    });
}

void fanout::trouble(boost::system::error_code code, std::string_view what) noexcept {
    if (code)
        log::write(log::level::error, "store", std::string{what}, {{"reason", code.message()}});
    else
        log::write(log::level::info, "store", std::string{what});
}

void fanout::captures_inspected(const store::capture_list& captures) noexcept {
    if (captures_.update(captures))
        post_to_shards([](const receiver& shard) { shard.stale.on_captures_changed(); });
}

name_set_ptr fanout::stale_copies() {
    const std::lock_guard lock{mutex_};
    return stale_copies_;
}

void fanout::set_stale_copies(std::vector<std::string> patterns) {
    const auto current = std::make_shared<const name_set>(std::move(patterns));
    const std::lock_guard lock{mutex_};
    if (current->patterns() == stale_copies_->patterns()) return;
    const auto previous = std::exchange(stale_copies_, current);
    for (const receiver& shard : shards_)
        boost::asio::post(shard.loop, [shard, previous, current] {
            shard.stale.on_copies_changed(*previous, *current);
        });
}

void fanout::warning(std::string_view what) noexcept {
    log::write(log::level::warning, "store", std::string{what});
}

} // namespace streamld
