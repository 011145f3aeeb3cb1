#pragma once
// The gateway that a mirror copies from: where it is, and one question to it. Blocking.

#include "http_client/connection.hpp"
#include "mirror/messages.hpp"
#include "mirror/settings.hpp"

namespace streamld::mirror {

/// The upstream responds, but the mirror can copy nothing until its token or its settings change.
struct rejection : std::runtime_error {
    using std::runtime_error::runtime_error;
};

/// A gateway's URL, or that of its WebSocket. Throws std::invalid_argument.
[[nodiscard]] http_client::target upstream_at(std::string url);

/// With the token that the file has now. Throws std::invalid_argument.
[[nodiscard]] http_client::target upstream_of(const mirror::settings& settings);

/// The connection broke or fell silent after it was established.
struct broken_link : std::runtime_error {
    broken_link(const std::string& cause, std::string body)
        : std::runtime_error(cause), received(std::make_shared<std::string>(std::move(body))) {}

    std::shared_ptr<const std::string> received; // The start of the answer.
};

struct transfer_watch {
    std::function<bool()> is_stopped;
    std::function<void(std::size_t bytes)> on_received; // The size of the answer so far.
};

/// Throws broken_link or another std::runtime_error with a message for the operator, also if it was
/// stopped.
[[nodiscard]] answer ask_upstream(
    http_client::connection& upstream,
    const question& asked,
    std::chrono::milliseconds timeout,
    const transfer_watch& watch
);

} // namespace streamld::mirror
