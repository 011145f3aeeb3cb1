#pragma once
// Recognizes what people pipe into `publish --ndjson` by mistake (arrays, exports, CSV, indented
// JSON), and says how to convert it. One thread.

#include "cli/client/input_lines.hpp"

#include <string>
#include <string_view>

namespace streamld::app {

/// Inspects the first line before anything is stored. Throws std::runtime_error if the input is
/// certainly not one event per line, and warns on standard error if it may not be. Like the
/// gateway, it accepts a lone array of objects only from a caller that has an idempotency key.
void check_first_line(input_lines& input, bool is_envelope, bool has_idempotency_key);

/// Why a single payload is not valid for its content type, and how to fix that. Empty if it is.
[[nodiscard]] std::string describe_invalid_payload(std::string_view payload, std::string_view type);

/// Why the line is not one JSON value, and how to fix that. Empty if it is one.
[[nodiscard]] std::string describe_invalid_line(std::string_view line);

} // namespace streamld::app
