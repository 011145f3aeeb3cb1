#pragma once
// In this program std::chrono::steady_clock stands still until it is moved, and Asio's timers go by
// it. The linker does that, so the gateway's code is the one that is shipped. Single thread.

#include <chrono>

namespace streamld::simulation {

/// A timer that is due then fires when its loop is polled.
void advance_clock(std::chrono::milliseconds time) noexcept;

} // namespace streamld::simulation
