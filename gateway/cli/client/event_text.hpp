#pragma once
// An event that was read, as `read` and `tail` print it.

#include "cli/client/command.hpp"
#include "cli/client/output.hpp"

#include <cstdint>
#include <string>
#include <string_view>

namespace streamld::app {

/// `text` is for people. `json` is the event as the gateway gives it, one a line, and `payload`
/// only what was published.
enum class event_format { text, json, payload };

/// --format, and --json for one of its values.
[[nodiscard]] event_format read_format(const invocation& call);

struct event_line {
    std::string stream;
    std::int64_t sequence = 0;
    styled_text text; // With its line break.
};

/// `envelope`: the JSON of one event. Throws std::runtime_error if it is none.
[[nodiscard]] event_line
describe_event(std::string_view envelope, event_format format, bool has_colour);

} // namespace streamld::app
