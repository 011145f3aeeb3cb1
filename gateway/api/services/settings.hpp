#pragma once
// What the handlers need of the configuration. Filled by config/, again after a reload.

#include "auth/origin.hpp"
#include "auth/webhooks.hpp"
#include "net/peer.hpp"

#include <chrono>
#include <cstddef>
#include <memory>
#include <string>
#include <vector>

namespace streamld::api {

struct settings {
    std::size_t payload_bytes_max = std::size_t{1} << 20; // --max-payload
    std::size_t batch_events_max = 100'000;               // --max-batch
    std::size_t body_bytes_max = std::size_t{16} << 20;   // --max-body
    std::chrono::milliseconds heartbeat{15'000};          // --heartbeat
    std::chrono::milliseconds store_timeout{10'000};      // One read or write of the store.
    std::chrono::milliseconds drain{10'000};              // --drain
    bool may_gzip_reads = true;                           // --http-compression
    bool may_deflate_websockets = false;                  // --websocket-compression
    std::size_t subscriptions_per_connection_max = 1000;
    std::size_t publishes_per_connection_max = 256; // Under way at the same time on one WebSocket.
    std::string public_url;   // --public-url, without a trailing slash; may be empty.
    std::string durable_path; // --durable-streams; empty: off.
    std::vector<std::string> allowed_origins;              // --allow-origin
    std::string token_cookie;                              // --token-cookie; empty: none.
    std::string user_header;                               // --user-header; empty: none.
    net::trusted_proxies trusted_proxies;                  // --trusted-proxy
    std::string webhooks_file;                             // --webhooks
    std::shared_ptr<const auth::webhook_secrets> webhooks; // What it says; null without it.
    bool is_insecure_open = false; // --insecure-open: serve other machines without credentials.
    bool is_loopback = true;       // Host is checked (docs/reference/authentication.md).

    [[nodiscard]] auth::access_rules access_rules() const {
        return {public_url, allowed_origins, is_loopback};
    }
};

} // namespace streamld::api
