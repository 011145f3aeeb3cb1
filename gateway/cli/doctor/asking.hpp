#pragma once
// How the checks ask, and how they put answers into words. Pure; any thread.

#include "http_client/connection.hpp"

#include <chrono>
#include <string>

namespace streamld::app::doctor {

/// A GET that is answered within seconds, or not at all.
[[nodiscard]] http_client::request quick_question(std::string path);

/// What a gateway says of a refusal ("503, the server is about to stop"), or the status alone.
[[nodiscard]] std::string refusal_text(const http_client::response& answer);

/// "10.3 s", "15 s"
[[nodiscard]] std::string seconds_text(std::chrono::milliseconds time);

} // namespace streamld::app::doctor
