#pragma once
// How often each publisher may publish, where there is a limit for it: so many times a second, and
// as many at once after a second's rest. A batch counts once. Any thread; without a limit it costs
// one load a publish.

#include <atomic>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <mutex>
#include <unordered_map>

namespace streamld::api {

class publish_rates {
public:
    using clock = std::chrono::steady_clock;

    /// 0: no limit.
    void set_limit(std::size_t publishes_a_second) noexcept {
        limit_.store(publishes_a_second, std::memory_order_relaxed);
    }

    [[nodiscard]] bool has_limit() const noexcept {
        return limit_.load(std::memory_order_relaxed) != 0;
    }

    /// Counts one publish. False: it comes too early.
    [[nodiscard]] bool admit(std::uint64_t publisher, clock::time_point now);

private:
    // A publisher's next publish would be due then, if it kept an even pace (GCRA). It may be ahead
    // of that by a second; who is not ahead at all is not remembered.
    using schedule = std::unordered_map<std::uint64_t, clock::time_point>;

    static constexpr std::size_t publishers_max = 100'000;

    void forget_the_punctual(clock::time_point now);

    std::atomic<std::size_t> limit_{0};
    std::mutex mutex_;
    schedule due_;
};

} // namespace streamld::api
