#pragma once
// streamld consumers --match: lists, shows, resets or deletes the consumers of a pattern. They have
// positions instead of offsets, and their own endpoints.

#include "cli/client/command.hpp"

namespace streamld::app {

/// The caller has checked the combination of options and operands.
void run_pattern_consumers(const invocation& call);

} // namespace streamld::app
