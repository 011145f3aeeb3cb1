#pragma once
// The bounds of one connection: how much of everything, and how long each wait on the peer.

#include <chrono>
#include <cstddef>

namespace streamld::net {

/// A whole request body may take this many times body_timeout.
inline constexpr int body_timeouts_max = 5;

struct connection_limits {
    bool allows_http2 = true;
    std::size_t http2_streams_max = 1000;
    std::size_t http2_header_count_max = 500; // Browsers send each cookie as a separate field.
    std::size_t http2_buffered_bytes_max = std::size_t{128} << 20;
    // Request line and headers: 431 (414 where the target alone is over target_bytes_max).
    std::size_t head_bytes_max = 64 * 1024;
    std::size_t target_bytes_max = 16 * 1024;
    std::chrono::milliseconds idle_timeout{75'000}; // Between requests; longer than the proxies'.
    // For the only request of a connection too many, or of one met by a drain before it asked.
    std::chrono::milliseconds last_request_timeout{2'000};
    // While there are more connections than are served, waits for a client end so soon: in general,
    // and between two requests.
    std::chrono::milliseconds crowded_timeout{1'000};
    std::chrono::milliseconds crowded_idle_timeout{10'000};
    std::chrono::milliseconds head_timeout{15'000}; // From the first byte of a head to its end.
    // Without progress in a body, which may take five times as long in all.
    std::chrono::milliseconds body_timeout{60'000};
    // A write without progress. More than a minute, so that a client that pauses for one keeps its
    // connection.
    std::chrono::milliseconds write_timeout{65'000};
    // Behind the last word the connection reads on: so long without progress, so long in all, and
    // so much.
    std::chrono::milliseconds linger_timeout{2'000};
    std::chrono::milliseconds linger_total_timeout{30'000};
    std::size_t linger_bytes_max = std::size_t{64} << 20;
    std::size_t outbox_high_water = 64 * 1024;
    // While so much waits in the kernel for room at the client, it takes no more (but fills up a
    // packet of 64 KiB): its copies are a client's own, where outboxes share theirs, and they would
    // fill the memory that all connections have. What is on its way does not count.
    int kernel_high_water = 16 * 1024;
    // A WebSocket's peer that is silent for so long is asked, and so often before it counts as
    // dead.
    std::chrono::milliseconds ping_interval{20'000};
    int pings_unanswered_max = 2;
    std::chrono::milliseconds close_timeout{3'000}; // For the peer's half of the closing handshake.
};

} // namespace streamld::net
