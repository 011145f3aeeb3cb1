#pragma once
// How a subscription waits for a store whose reads fail: it keeps its place for a while, and tries
// ever more rarely. A value.

#include "store/errors.hpp"

#include <algorithm>
#include <chrono>
#include <optional>

namespace streamld {

class outage {
public:
    /// How long to wait before the next try. Empty: the fault will not pass, or has lasted longer
    /// than `patience`.
    [[nodiscard]] std::optional<std::chrono::milliseconds>
    next_pause(store::errc fault, std::chrono::milliseconds patience) noexcept {
        const auto now = std::chrono::steady_clock::now();
        if (pause_.count() == 0) since_ = now;
        const bool is_passing = fault == store::errc::unavailable || fault == store::errc::busy;
        if (!is_passing || now - since_ >= patience) return std::nullopt;
        pause_ = std::clamp(pause_ * 2, pause_least, pause_most);
        return pause_;
    }

    /// A read has succeeded.
    void end() noexcept { pause_ = {}; }

private:
    static constexpr std::chrono::milliseconds pause_least{100};
    static constexpr std::chrono::milliseconds pause_most{2000};

    std::chrono::steady_clock::time_point since_;
    std::chrono::milliseconds pause_{}; // The last one; zero while reads succeed.
};

} // namespace streamld
