#pragma once
// Limits the frames and resets with which a client can cause work without making progress. Each
// kind has a budget that refills over time. Single thread.

#include "metrics/probes.hpp"

#include <chrono>
#include <cstddef>
#include <optional>
#include <string_view>

namespace streamld::net::http2 {

inline constexpr std::size_t frame_header_bytes = 9;
inline constexpr std::string_view client_preface = "PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n";

class flood_guard {
public:
    using clock = std::chrono::steady_clock;

    /// A client may cancel all of its `streams_max` requests at once.
    flood_guard(std::size_t streams_max, clock::time_point now) noexcept;

    /// Charges for every frame in the connection's next input. nghttp2's callbacks cannot do this,
    /// because they omit the frames that it ignores.
    void count_frames(std::string_view input, clock::time_point now) noexcept;

    // Progress pays for the frames that normally accompany it.

    void request_received() noexcept { frames_ += 10; }

    void data_received() noexcept { frames_ += 1; }

    /// The client may answer a frame with two WINDOW_UPDATE frames and a PING. Go also sends two
    /// updates for every 4 KiB that the program reads, and this allows twice as many.
    void data_sent(std::size_t bytes) noexcept { frames_ += 3 + static_cast<double>(bytes) / 1024; }

    void reset_received() noexcept { --resets_received_; }

    void reset_sent() noexcept { --resets_sent_; }

    [[nodiscard]] std::optional<http2_limit> exceeded() const noexcept;

private:
    static constexpr double burst = 1000;
    static constexpr double refill_per_second = 100;
    // Go buffers up to 1 GiB for each connection, and sends updates as the program reads the data.
    static constexpr double earned_max = 600'000;

    void refill(clock::time_point now) noexcept;

    double reset_burst_;
    double resets_received_ = reset_burst_;
    double resets_sent_ = burst;
    double frames_ = burst;
    clock::time_point refilled_at_;
    std::size_t bytes_to_skip_ = client_preface.size(); // Up to the start of the next frame.
    std::size_t length_ = 0;                            // The part of its length that has arrived.
    std::size_t length_bytes_ = 0;
};

} // namespace streamld::net::http2
