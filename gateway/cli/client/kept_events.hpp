#pragma once
// The warning of `read` and `tail` that their output lacks the rows of a compacted stream.

#include "cli/client/answer.hpp"
#include "cli/common/command.hpp"

namespace streamld::app {

/// Warns on standard error if the command starts within a compacted range, without --latest.
/// `stream` is the stream's status.
void warn_of_kept_events(
    http_client::connection& gateway, const invocation& call, const boost::json::object& stream
);

/// The same for the stream or pattern in the command's arguments.
void warn_of_kept_events(http_client::connection& gateway, const invocation& call);

} // namespace streamld::app
