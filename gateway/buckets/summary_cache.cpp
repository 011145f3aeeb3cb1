#include "buckets/summary_cache.hpp"

#include <algorithm>
#include <utility>

namespace streamld {

std::size_t summary_cache::bytes() const {
    const std::lock_guard lock(mutex_);
    return bytes_;
}

void summary_cache::erase(std::list<entry>::iterator unwanted) noexcept {
    const chain_map::iterator owner = unwanted->owner;
    owner->second.segments.erase(unwanted->segment->from);
    bytes_ -= unwanted->bytes;
    entries_.erase(unwanted);
    erase_if_unused(owner);
}

void summary_cache::erase_if_unused(chain_map::iterator unused) noexcept {
    if (unused->second.segments.empty() && unused->second.sessions == 0) chains_.erase(unused);
}

summary_cache::session::session(
    summary_cache& cache,
    std::string key,
    range_place from,
    range_place to,
    std::function<void()> wake
)
    : cache_(cache), wake_(std::move(wake)) {
    const std::lock_guard lock(cache_.mutex_);
    chain_ = cache_.chains_.try_emplace(std::move(key)).first;
    ++chain_->second.sessions;
    opened_at_ = ++cache_.clock_;
    const auto& segments = chain_->second.segments;
    for (auto each = segments.lower_bound(from); each != segments.end() && each->first < to;
         ++each) {
        each->second->used_at = opened_at_;
        cache_.entries_.splice(cache_.entries_.end(), cache_.entries_, each->second);
    }
}

summary_cache::session::~session() {
    const std::lock_guard lock(cache_.mutex_);
    release_locked();
    --chain_->second.sessions;
    cache_.erase_if_unused(chain_);
}

segment_ptr summary_cache::session::find(range_place place) const {
    const std::lock_guard lock(cache_.mutex_);
    const auto& segments = chain_->second.segments;
    const auto next = segments.upper_bound(place);
    if (next == segments.begin()) return nullptr;
    const segment_ptr& last = std::prev(next)->second->segment;
    return place < last->to ? last : nullptr;
}

range_place summary_cache::session::next_boundary(range_place place, range_place end) const {
    if (const segment_ptr current = find(place)) end = std::min(end, current->to);
    const std::lock_guard lock(cache_.mutex_);
    const auto limit_by = [&](const auto& starts) {
        const auto next = starts.upper_bound(place);
        if (next != starts.end()) end = std::min(end, next->first);
    };
    limit_by(chain_->second.segments);
    limit_by(chain_->second.claims);
    return end;
}

bool summary_cache::session::begin_scan(range_place place, bool wants_claim) {
    const std::lock_guard lock(cache_.mutex_);
    release_locked();
    auto& claims = chain_->second.claims;
    if (const auto other = claims.find(place); other != claims.end()) {
        other->second.push_back(this);
        awaited_ = place;
        return false;
    }
    if (wants_claim) claimed_ = claims.try_emplace(place).first->first;
    return true;
}

bool summary_cache::session::is_waiting() const {
    const std::lock_guard lock(cache_.mutex_);
    return awaited_.has_value();
}

void summary_cache::session::release() {
    const std::lock_guard lock(cache_.mutex_);
    release_locked();
}

void summary_cache::session::release_locked() noexcept {
    auto& claims = chain_->second.claims;
    if (awaited_) claims.find(*std::exchange(awaited_, {}))->second.remove(this);
    if (!claimed_) return;
    const auto own = claims.extract(*std::exchange(claimed_, {}));
    for (session* const waiting : own.mapped()) {
        waiting->awaited_.reset();
        waiting->wake_();
    }
}

void summary_cache::session::store(const segment_ptr& segment, const segment_ptr& replaced) {
    // Any segment can be the only one of its chain, so each pays for the key and all nodes.
    constexpr std::size_t node_bytes = 384;
    const std::size_t bytes = segment->memory() + chain_->first.capacity() + node_bytes;
    const std::lock_guard lock(cache_.mutex_);
    auto& segments = chain_->second.segments;
    if (const auto known = segments.find(segment->from); known != segments.end()) {
        const segment_ptr& old = known->second->segment;
        const bool is_finer = segment->has_rows && segment->step_ms < old->step_ms;
        if (replaced ? old != replaced : !is_finer) return;
        cache_.erase(known->second);
    }
    std::list<entry>& entries = cache_.entries_;
    while (cache_.bytes_ + bytes > cache_.bytes_max_) {
        if (entries.empty() || entries.front().used_at >= opened_at_) return;
        cache_.erase(entries.begin());
    }
    segments[segment->from] =
        entries.insert(entries.end(), {chain_, segment, bytes, cache_.clock_});
    cache_.bytes_ += bytes;
}

void summary_cache::session::erase(const segment_ptr& segment) {
    const std::lock_guard lock(cache_.mutex_);
    const auto& segments = chain_->second.segments;
    const auto known = segments.find(segment->from);
    if (known != segments.end() && known->second->segment == segment) cache_.erase(known->second);
}

} // namespace streamld
