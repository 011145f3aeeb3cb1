#pragma once
// What `read` and `tail` have in common: which events they want, as options and as a request.

#include "cli/client/answer.hpp"
#include "cli/client/command.hpp"

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::app {

/// Adds the STREAM operand and the options that select and format events. The command's own help
/// must end with its description of --after.
[[nodiscard]] command with_event_options(command definition);

/// Asks for the events that the options choose. Where to begin they say the first time only: then
/// the command knows its place, and has it in `others` or in a header.
[[nodiscard]] http_client::request
request_events(const invocation& call, bool is_first, query_parameters others);

/// The shell command for this invocation of `read` or `tail`. It contains no token or password.
[[nodiscard]] std::string command_line_of(const invocation& call);

/// The GapSignal with which the gateway has refused a read, if any.
[[nodiscard]] std::optional<boost::json::object> gap_in(const http_client::response& answer);

/// Fetches the saved offset of the consumer that --consumer names.
[[nodiscard]] std::int64_t
fetch_saved_offset(http_client::connection& gateway, const invocation& call);

/// The sequence number before the oldest available event, from a stream description or a GapSignal.
[[nodiscard]] std::int64_t trimmed_through(const boost::json::object& bounds);

/// Reports that the events after `after`, up to and including `through`, were deleted.
[[nodiscard]] std::string lost_events_message(std::int64_t after, std::int64_t through);

[[nodiscard]] std::string abandoned_message(std::string_view stream);

/// Reports that `cursor` is greater than the stream's head.
[[nodiscard]] std::string
cursor_ahead_message(const std::string& stream, std::int64_t cursor, std::int64_t head);

} // namespace streamld::app
