#pragma once
// Knows when writers could last not reach the store through this gateway: before its start, while
// the store failed, and during the drain. The gateway then takes no writer for gone until one
// --abandon-timeout has passed. A gateway that had no outage continues to do so. Moments are
// milliseconds since 1970, so that a suspended machine counts too. Any thread.

#include <algorithm>
#include <atomic>
#include <chrono>
#include <cstdint>

namespace streamld::retention {

struct grace_period {
    std::int64_t begin = 0; // The end of the outage.
    std::int64_t end = 0;
};

class outage_watch {
public:
    /// Must precede any other call.
    void configure(std::chrono::milliseconds abandon_timeout) noexcept {
        timeout_ms_ = abandon_timeout.count();
    }

    /// The expirer calls these around each round. The second means that the store has responded.
    void begin_round(std::int64_t now) noexcept {
        resumed_at_ = grace_at(now).begin;
        round_began_at_ = now;
    }

    void end_round(std::int64_t now) noexcept {
        // A round that takes much longer than its deadlines shows that the process was frozen.
        constexpr std::int64_t round_max_ms = 10'000;
        responded_at_ = std::min(now, round_began_at_ + round_max_ms);
    }

    void begin_drain() noexcept { is_draining_ = true; }

    [[nodiscard]] grace_period grace_at(std::int64_t now) const noexcept {
        // Rounds are at most a third of this apart.
        const std::int64_t pause_max_ms = std::min<std::int64_t>(3000, timeout_ms_ / 4);
        const bool is_out = is_draining_ || now - responded_at_ > pause_max_ms;
        const std::int64_t begin = is_out ? now : std::min(resumed_at_.load(), now);
        return {begin, begin + timeout_ms_};
    }

private:
    std::int64_t timeout_ms_ = 0;
    std::int64_t round_began_at_ = 0;
    std::atomic<std::int64_t> responded_at_{0};
    std::atomic<std::int64_t> resumed_at_{0};
    std::atomic<bool> is_draining_{false};
};

} // namespace streamld::retention
