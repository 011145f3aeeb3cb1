#include "net/http2/flood_guard.hpp"

#include <algorithm>
#include <utility>

namespace streamld::net::http2 {

flood_guard::flood_guard(std::size_t streams_max, clock::time_point now) noexcept
    : reset_burst_(burst + static_cast<double>(streams_max)), refilled_at_(now) {}

void flood_guard::count_frames(std::string_view input, clock::time_point now) noexcept {
    constexpr std::size_t length_field_bytes = 3;
    refill(now);
    while (input.size() > bytes_to_skip_) {
        length_ = length_ << 8U | static_cast<unsigned char>(input[bytes_to_skip_]);
        input.remove_prefix(std::exchange(bytes_to_skip_, 0) + 1);
        if (++length_bytes_ < length_field_bytes) continue;
        bytes_to_skip_ = frame_header_bytes - length_field_bytes + std::exchange(length_, 0);
        length_bytes_ = 0;
        --frames_;
    }
    bytes_to_skip_ -= input.size();
}

void flood_guard::refill(clock::time_point now) noexcept {
    const std::chrono::duration<double> elapsed = now - std::exchange(refilled_at_, now);
    const double added = elapsed.count() * refill_per_second;
    resets_received_ = std::min(resets_received_ + added, reset_burst_);
    resets_sent_ = std::min(resets_sent_ + added, burst);
    frames_ = frames_ < burst ? std::min(frames_ + added, burst) : std::min(frames_, earned_max);
}

std::optional<http2_limit> flood_guard::exceeded() const noexcept {
    if (resets_received_ < 0) return http2_limit::resets_received;
    if (resets_sent_ < 0) return http2_limit::resets_sent;
    if (frames_ < 0) return http2_limit::useless_frames;
    return std::nullopt;
}

} // namespace streamld::net::http2
