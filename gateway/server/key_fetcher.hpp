#pragma once
// Downloads the keys of one login provider. It blocks, so it is for commands and for the threads of
// key_refresher, never for an event loop. One thread.

#include "auth/remote_keys.hpp"

#include <chrono>
#include <memory>
#include <stop_token>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

namespace streamld::app {

class key_fetcher {
public:
    struct result {
        std::string error = {};           // Empty on success.
        std::string discovery_error = {}; // Set if the previously discovered URL was used instead.
        bool has_changed = false;
        std::vector<std::string> unusable_keys = {}; // Only if the key set has changed.
        std::chrono::seconds refresh_interval{0};
    };

    explicit key_fetcher(std::shared_ptr<auth::remote_keys> keys) : keys_(std::move(keys)) {}

    /// Fetches once, for at most 10 seconds per document, and records the outcome in the
    /// remote_keys.
    result fetch(const std::stop_token& stop = {});

private:
    using clock = std::chrono::steady_clock;

    void discover(std::string& url, const std::stop_token& stop);
    void download_keys(std::string& url, const std::stop_token& stop, result& outcome);

    std::shared_ptr<auth::remote_keys> keys_;
    std::string jwks_url_;
    clock::time_point rediscover_at_ = clock::time_point::min();
    std::string last_body_;
};

inline constexpr std::string_view no_usable_key =
    "the key set has no key for a supported signature algorithm, so its tokens are rejected";

/// The URL without its query, which may contain an API key, for logs and metrics.
[[nodiscard]] std::string display_url(const std::string& url);

} // namespace streamld::app
