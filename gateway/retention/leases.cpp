#include "retention/leases.hpp"

#include <random>

namespace streamld::retention {

namespace {

std::int64_t random_lease_owner() {
    thread_local std::random_device entropy;
    return std::uniform_int_distribution<std::int64_t>(1)(entropy);
}

} // namespace

void lease_registry::configure(
    std::chrono::milliseconds abandon_timeout, std::function<void()> on_release
) {
    timeout_ = abandon_timeout;
    on_release_ = std::move(on_release);
}

std::vector<store::lease_request> lease_registry::held() const {
    const std::lock_guard lock(mutex_);
    std::vector<store::lease_request> requests;
    for (const auto& [owner, keys] : held_)
        for (const auto& [stream, key] : keys)
            requests.push_back({stream, key, owner, key.empty() ? stream_ttl() : key_ttl()});
    return requests;
}

bool lease_registry::holds_key_in(const std::string& stream) const {
    const std::lock_guard lock(mutex_);
    return key_counts_.contains(stream);
}

void lease_registry::count_key(const std::string& stream, const std::string& key, int change) {
    if (key.empty()) return;
    const auto count = key_counts_[stream] += change;
    if (count == 0) key_counts_.erase(stream);
}

std::vector<store::lease_request> lease_registry::take_released() {
    const std::lock_guard lock(mutex_);
    return std::exchange(released_, {});
}

lease::lease(lease_registry& registry)
    : registry_(registry), owner_(random_lease_owner()), lapses_(registry.lapses_) {}

bool lease::has_lapsed() {
    if (lapses_ == registry_.lapses_) return false;
    const std::lock_guard lock(registry_.mutex_);
    if (!registry_.held_[owner_].empty()) return true;
    lapses_ = registry_.lapses_;
    return false;
}

void lease::release() {
    const std::lock_guard lock(registry_.mutex_);
    const auto held = registry_.held_.extract(owner_);
    if (held.empty() || held.mapped().empty()) return;
    for (const auto& [stream, key] : held.mapped())
        registry_.count_key(stream, key, -1);
    if (!registry_.on_release_) return;
    if (registry_.released_.empty()) registry_.on_release_();
    for (const auto& [stream, key] : held.mapped()) {
        const auto remaining = key.empty() ? registry_.timeout_ : std::chrono::milliseconds(0);
        registry_.released_.push_back({stream, key, owner_, remaining});
    }
}

boost::asio::awaitable<void>
lease::hold_stream(store::retention_store& engine, std::string stream, store::deadline_t deadline) {
    const store::lease_request request{stream, {}, owner_, registry_.stream_ttl()};
    co_await engine.lease_stream(request, deadline);
    hold(stream, {});
}

bool lease::attach(store::append_request& request, std::size_t pending) {
    const std::lock_guard lock(registry_.mutex_);
    const auto& keys = registry_.held_[owner_];
    const std::pair key(request.stream, request.events.at(0).key.value());
    if (keys.size() + pending >= keys_max && !keys.contains(key)) return false;
    request.ttl = registry_.key_ttl();
    request.lease_owner = owner_;
    return true;
}

void lease::hold(const std::string& stream, const std::string& key) {
    const std::lock_guard lock(registry_.mutex_);
    if (registry_.held_[owner_].emplace(stream, key).second) registry_.count_key(stream, key, 1);
}

void lease::forget(const std::string& stream, const std::string& key) {
    const std::lock_guard lock(registry_.mutex_);
    if (registry_.held_[owner_].erase({stream, key}) > 0) registry_.count_key(stream, key, -1);
}

} // namespace streamld::retention
