#pragma once
// The part of streamld tail that streamld read uses for patterns. The lines of an NDJSON range have
// no positions, so only a subscription can resume a pattern after a broken connection.

#include "cli/client/command.hpp"

#include <chrono>

namespace streamld::app {

enum class pattern_gaps {
    stop_at_loss, // As `tail` does.
    report_all,
};

/// Prints the events of a pattern until it has caught up. Returns false if it has reported a gap.
[[nodiscard]] bool
print_stored_pattern(const invocation& call, std::chrono::seconds patience, pattern_gaps gaps);

} // namespace streamld::app
