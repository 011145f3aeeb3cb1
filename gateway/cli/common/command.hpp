#pragma once
// The definition of a command, `streamld NAME ...`, and its execution: options, --help, error
// messages and the exit status. The table of all commands is in cli/commands.cpp. Main thread.

#include "config/command_line.hpp"

#include <cstddef>
#include <cstdint>
#include <functional>
#include <map>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::app {

enum exit_status : int {
    exit_done = 0,
    exit_failed = 1,
    exit_usage = 2, // The arguments or settings are invalid, so nothing was attempted.
};

/// Ends the command with exit_usage. The message says what to write instead.
class usage_error : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

struct invocation;

struct command {
    std::string_view name;
    std::string_view synopsis = {}; // The arguments in the list of commands, such as "STORE FILE".
    std::string_view summary = {};
    std::string help = {};
    // Option names, without the dashes.
    std::vector<std::string> options = {}; // Each takes a value.
    std::vector<std::string> lists = {};   // Each takes a value and can be repeated.
    std::vector<std::string> flags = {};
    // with_gateway() and with_store() enforce these limits. Other commands check their own
    // operands.
    std::size_t operands_min = 0;
    std::size_t operands_max = 0;
    std::string_view missing_operand_error = {};
    // `run` passes the arguments on, to the settings or a subcommand, and handles --help itself.
    bool forwards_arguments = false;
    // True if this invocation changes nothing and does not wait for changes, so a copy can serve
    // it.
    bool (*only_reads)(const invocation&) = nullptr;
    bool only_follows = false;                      // It publishes nothing, but waits for changes.
    std::function<int(const invocation&)> run = {}; // Returns the exit status, or throws.
};

/// A command with the arguments that the user gave it.
struct invocation {
    const command& definition;
    command_arguments arguments; // Everything after the command's name.
    std::vector<std::string> operands = {};
    std::map<std::string, std::vector<std::string>> values = {}; // By option. A flag has no values.

    [[nodiscard]] bool has(const std::string& option) const { return values.contains(option); }

    /// Returns an empty string if the option was not given.
    [[nodiscard]] std::string text(const std::string& option) const;
    /// Throws usage_error unless the value is between 0 and 2^53 - 1.
    [[nodiscard]] std::optional<std::int64_t> number(const std::string& option) const;
};

/// Parses the arguments, runs the command and reports its exceptions. Returns the exit status.
[[nodiscard]] int execute(const command& definition, command_arguments arguments);

/// For example "; did you mean --last?", or an empty string. `name` has no leading dashes.
[[nodiscard]] std::string option_hint(const command& definition, std::string_view name);

/// Prints the text and returns exit_done.
int print_help(std::string_view text);

/// Prints the message with a reference to the command's help, and returns exit_usage.
int report_usage_error(std::string_view command_name, const std::string& message);

/// The error message for an option whose value is not a whole number.
[[nodiscard]] std::string whole_number_advice(std::string_view option, std::string_view value);

/// Prints a warning that ends with `advice` if `text`, which is not a pattern, contains a `*`.
void warn_of_literal_star(std::string_view text, std::string_view advice);

/// "1 stream", "2 streams".
template <class Number>
[[nodiscard]] std::string counted(Number number, const std::string& noun) {
    return std::to_string(number) + " " + noun + (number == 1 ? "" : "s");
}

} // namespace streamld::app
