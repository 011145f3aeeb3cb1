#pragma once
// The last good keys of a JWKS URL, shared between the shards, which verify tokens and request
// refreshes, and the one thread that fetches (server/key_refresher.hpp). Any thread; only
// wait_for_request() blocks.

#include "auth/jwt_key.hpp"

#include <atomic>
#include <chrono>
#include <condition_variable>
#include <cstdint>
#include <memory>
#include <mutex>
#include <stop_token>
#include <string>
#include <utility>
#include <vector>

namespace streamld::auth {

struct key_location {
    std::string url;
    bool is_issuer = false; // `url` is an OpenID issuer, whose metadata names the JWKS.
    std::string ca_file;

    friend bool operator==(const key_location&, const key_location&) = default;
};

class remote_keys {
public:
    using clock = std::chrono::steady_clock;
    using key_list = std::shared_ptr<const std::vector<jwt_key>>;

    /// Anyone can send a token with an unknown key, so tokens cause at most one fetch in this time.
    static constexpr std::chrono::seconds request_interval{10};

    struct state {
        key_list keys;     // Null before the first successful fetch.
        std::string error; // Of the last fetch; empty if it succeeded.
        std::uint64_t successes = 0;
        std::uint64_t failures = 0;
    };

    explicit remote_keys(key_location location) : location_(std::move(location)) {}

    [[nodiscard]] const key_location& location() const noexcept { return location_; }

    [[nodiscard]] state current() const;

    /// Increases whenever the keys change.
    [[nodiscard]] std::uint64_t version() const noexcept { return version_; }

    /// Returns the number of the fetch to wait for, or 0 if the rate limit allows none.
    [[nodiscard]] std::uint64_t request_refresh(clock::time_point now = clock::now());

    /// Requests a fetch regardless of the rate limit.
    void force_refresh();

    [[nodiscard]] bool has_finished(std::uint64_t fetch) const;

    /// Waits until a fetch is requested or `timeout` has passed. The caller then fetches and calls
    /// one of the functions below, unless the result is false because of `stop`.
    [[nodiscard]] bool wait_for_request(const std::stop_token& stop, clock::duration timeout);
    void record_success(key_list keys);
    void record_failure(std::string error);

private:
    [[nodiscard]] std::uint64_t finished() const { return state_.successes + state_.failures; }

    const key_location location_;
    mutable std::mutex mutex_;
    std::condition_variable_any request_arrived_;
    state state_;
    std::atomic<std::uint64_t> version_{0};
    std::uint64_t started_ = 0;
    std::uint64_t requested_ = 1; // Tokens that arrive at startup wait for the first fetch.
    clock::time_point next_request_at_ = clock::time_point::min();
};

/// A fetch that may bring the key of a rejected token.
struct pending_fetch {
    std::shared_ptr<const remote_keys> source; // Null: there is none.
    std::uint64_t number = 0;
};

} // namespace streamld::auth
