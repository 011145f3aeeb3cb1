#pragma once
// The syntax of the command line, for settings and for the options of commands: `--name`,
// `--name value`, `--name=value`, `-h` and operands. Names cannot be abbreviated. The caller
// decides which names are valid. Pure; any thread.

#include <functional>
#include <optional>
#include <span>
#include <string>
#include <string_view>

namespace streamld::app {

using command_arguments = std::span<const char* const>;

struct parsed_argument {
    std::string text; // As typed, without a separate value.
    bool is_option = false;
    std::string name = {}; // Without the dashes.
    std::optional<std::string> value = {};
};

/// Decides whether the argument `next` is the value of the option `name` that precedes it.
using value_predicate = std::function<bool(const std::string& name, std::string_view next)>;

/// Removes one operand, or one option and its value, from `rest`, which must not be empty.
[[nodiscard]] parsed_argument
take_argument(command_arguments& rest, const value_predicate& is_value);

[[nodiscard]] inline bool is_help_option(std::string_view text) {
    return text == "--help" || text == "-h";
}

} // namespace streamld::app
