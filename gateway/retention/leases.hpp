#pragma once
// The keys and streams that this gateway's connected writers hold. The expirer renews their leases
// in the store, so they also expire if the gateway dies. Any thread.
//
// A lease is a row of key_expiry with an owner, which is a random number for one connection. The
// gateway postpones the row's time while the connection is open, and sets the final time when it
// ends. A later writer replaces the owner. The earlier writer's updates then have no effect, except
// that any connected writer of a stream postpones its close. Gateways therefore need no identity,
// and no recovery step after a crash.
//
// While a gateway holds a key of a stream with `expireAfter`, it writes the time to the stream
// attribute `retention.occupied-at`, three times per period. Every gateway reads that attribute
// before it expires the stream.

#include "store/backend/retention_store.hpp"

#include <atomic>
#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <mutex>
#include <set>
#include <string>
#include <utility>
#include <vector>

namespace streamld::retention {

class lease_registry {
public:
    /// Must precede any lease. `on_release` can be null. It runs with the registry locked.
    void configure(std::chrono::milliseconds abandon_timeout, std::function<void()> on_release);

    [[nodiscard]] std::chrono::milliseconds renewal_interval() const noexcept {
        return timeout_ / 3;
    }

    /// A key must expire within the timeout, including the expirer's delay.
    [[nodiscard]] std::chrono::milliseconds key_ttl() const noexcept { return timeout_ * 9 / 10; }

    /// A writer must have the whole timeout for its retry, even just before a renewal.
    [[nodiscard]] std::chrono::milliseconds stream_ttl() const noexcept {
        return timeout_ + renewal_interval();
    }

    [[nodiscard]] std::vector<store::lease_request> held() const;
    [[nodiscard]] bool holds_key_in(const std::string& stream) const;
    /// Returns the final expiry times of the leases that have ended since the last call.
    [[nodiscard]] std::vector<store::lease_request> take_released();

    /// Records that a renewal came too late for the existing leases.
    void record_lapse() noexcept { ++lapses_; }

private:
    friend class lease;
    using stream_and_key = std::pair<std::string, std::string>;

    void count_key(const std::string& stream, const std::string& key, int change);

    std::chrono::milliseconds timeout_{30'000};
    std::atomic<std::uint64_t> lapses_{0};
    mutable std::mutex mutex_;
    std::function<void()> on_release_;
    std::map<std::int64_t, std::set<stream_and_key>> held_; // By owner.
    std::map<std::string, int> key_counts_;                 // By stream. No count is 0.
    std::vector<store::lease_request> released_;
};

/// The keys and streams that one writer holds.
class lease {
public:
    static constexpr std::size_t keys_max = 1000;

    explicit lease(lease_registry& registry);

    ~lease() { release(); }

    lease(const lease&) = delete;
    lease& operator=(const lease&) = delete;

    /// Creates the stream, and takes it over from an earlier writer. Throws store::error.
    boost::asio::awaitable<void>
    hold_stream(store::retention_store& engine, std::string stream, store::deadline_t deadline);

    /// Makes this lease the owner of the key of the request's only event. Call hold() after the
    /// commit. Returns false if the other keys, with `pending` more, would fill keys_max.
    [[nodiscard]] bool attach(store::append_request& request, std::size_t pending = 0);
    /// These start and stop the renewal of a key, or of the stream if the key is empty.
    void hold(const std::string& stream, const std::string& key);
    void forget(const std::string& stream, const std::string& key);

    /// Expires the keys, and starts the timeout of the streams.
    void release();

    /// True if the store was unavailable for so long that the keys may have expired.
    [[nodiscard]] bool has_lapsed();

private:
    lease_registry& registry_;
    const std::int64_t owner_;
    std::uint64_t lapses_;
};

} // namespace streamld::retention
