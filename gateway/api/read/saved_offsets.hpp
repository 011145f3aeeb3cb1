#pragma once
// Saves the offset of a stream's consumer, for HTTP and WebSocket clients. The caller checks the
// permissions. Single thread.

#include "api/services/services.hpp"
#include "hub/common/signal.hpp"

#include <string>
#include <variant>

namespace streamld::api {

struct offset_to_save {
    store::offset_t offset = 0;
    std::string epoch; // In which the client has received that event. Empty if any will do.
};

/// Accepts `offset`, an integer literal, and optionally `epoch`. Throws problem.
[[nodiscard]] offset_to_save read_offset_body(std::string_view body);

using offset_outcome = std::variant<store::save_outcome, read_signal>;

/// Returns a gap, and saves nothing, if the stream has another epoch. Throws store::error.
boost::asio::awaitable<offset_outcome>
save_offset(shard_services& shard, std::string stream, std::string consumer, offset_to_save wanted);

} // namespace streamld::api
