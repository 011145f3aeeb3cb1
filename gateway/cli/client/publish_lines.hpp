#pragma once
// `streamld publish --ndjson` and `--envelope`: publishes the lines of standard input as they
// arrive. Blocks; one thread.

#include "cli/client/command.hpp"
#include "cli/client/publisher.hpp"

namespace streamld::app {

/// Prints the sequence numbers of the stored events. Throws std::runtime_error, which names the
/// line that failed and says what is stored.
void publish_input_lines(const invocation& call, const publish_wish& wish);

} // namespace streamld::app
