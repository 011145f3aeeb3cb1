#pragma once
// The gateway that a mirror copies from: where it is, and one question to it. Blocking.

#include "app/remote/connection.hpp"
#include "mirror/messages.hpp"
#include "mirror/settings.hpp"

namespace streamld::app {

/// A gateway's URL, or that of its WebSocket. Throws std::invalid_argument.
[[nodiscard]] remote::target upstream_at(std::string url);

/// With the token that the file has now. Throws std::invalid_argument.
[[nodiscard]] remote::target upstream_of(const mirror::settings& settings);

/// Throws std::runtime_error with words for the operator, also where it was stopped.
[[nodiscard]] mirror::answer ask_upstream(
    remote::connection& upstream,
    const mirror::question& asked,
    std::chrono::milliseconds timeout,
    std::function<bool()> is_stopped
);

} // namespace streamld::app
