#pragma once
// The commands that call a running gateway or manage its tokens, and the behavior that they share.
// Each command is defined in the file of the same name. Main thread.

#include "cli/common/command.hpp"

#include <string_view>

namespace streamld::app {

[[nodiscard]] command publish_command();
[[nodiscard]] command close_command();
[[nodiscard]] command read_command();
[[nodiscard]] command tail_command();
[[nodiscard]] command streams_command();
[[nodiscard]] command consumers_command();
[[nodiscard]] command trim_command();
[[nodiscard]] command delete_command();
[[nodiscard]] command retention_command();
[[nodiscard]] command schema_command();
[[nodiscard]] command token_command();
[[nodiscard]] command token_explain_command();

/// Adds the connection options, calls check_client_arguments(), and explains rejected requests. The
/// command gets its gateway from read_target().
[[nodiscard]] command with_gateway(command definition);

/// Throws usage_error for an empty option or a wrong number of operands.
void check_client_arguments(const invocation& call);

inline constexpr std::string_view missing_stream_error =
    "the stream name is missing; run streamld streams to list the streams";
inline constexpr std::string_view single_start_advice =
    "use only one of --after, --last, --since, --consumer and --latest, or --latest with --last";

} // namespace streamld::app
