#pragma once
// One command of the program, `streamld NAME ...`. To add one, write a function that returns its
// row, and name it in the table of commands.cpp.

#include <functional>
#include <span>
#include <string>
#include <string_view>

namespace streamld::app {

/// What each command ends with.
enum exit_status : int {
    exit_done = 0,
    exit_failed = 1,
    exit_wrong_call = 2, // Words or settings that cannot be: nothing was tried.
};

using command_arguments = std::span<const char* const>; // Behind the command's name.

struct command {
    std::string name;
    std::string arguments; // "STORE FILE", for the list of commands.
    std::string summary;   // Half a line there.
    // Returns the exit status. Knows --help, which prints usage, options, examples.
    std::function<int(command_arguments)> run;
};

/// Says what is wrong with the call, and where help is. Returns the exit status.
int refuse_call(std::string_view command, const std::string& fault);

// Those that have a file of their own here.

[[nodiscard]] command serve_command();
[[nodiscard]] command mirror_command();
[[nodiscard]] command check_command();
[[nodiscard]] command health_command();
[[nodiscard]] command sql_command();

} // namespace streamld::app
