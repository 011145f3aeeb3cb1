// The table of all commands. To add a command:
//
// 1. Write a function that returns its definition: in client/ if it calls a gateway (see
//    client/close.cpp), or in store/ if it works on a store (see store/backup.cpp).
// 2. Declare the function in that directory's command.hpp, and add it to all_commands() below.
// 3. Run `./dev docs`, which generates the reference from the help text.

#include "cli/commands.hpp"

#include "base/nearest_word.hpp"
#include "cli/client/command.hpp"
#include "cli/common/standard_streams.hpp"
#include "cli/doctor/doctor.hpp"
#include "cli/serve_commands.hpp"
#include "cli/store/command.hpp"
#include "config/suggestion.hpp"
#include "store/open/open_store.hpp"

#include <algorithm>
#include <array>
#include <iomanip>
#include <iostream>
#include <stdexcept>
#include <vector>

namespace streamld::app {

namespace {

struct command_group {
    std::string title;
    std::vector<command> commands;
};

int run_version(const invocation& call) {
    if (std::ranges::any_of(call.arguments, is_help_option))
        std::cout << "usage: streamld version\n\n"
                     "Prints the versions of streamld and of the libraries built into it.\n";
    else
        std::cout << "streamld " << STREAMLD_VERSION << "\nSQLite " << store::sqlite_version()
                  << "\n"
                  << bundled_libraries();
    return exit_done;
}

command version_command() {
    return {
        .name = "version",
        .summary = "print the version (also --version or -V)",
        .forwards_arguments = true,
        .run = &run_version,
    };
}

const std::vector<command_group>& all_commands() {
    static const std::vector<command_group> all{
        {"run a gateway",
         {serve_command(), mirror_command(), check_command(), health_command(), doctor_command()}},
        {"work with a running gateway",
         {publish_command(),
          close_command(),
          read_command(),
          tail_command(),
          streams_command(),
          consumers_command(),
          trim_command(),
          delete_command(),
          retention_command(),
          schema_command(),
          token_command()}},
        {"maintain a store",
         {backup_command(),
          verify_command(),
          restore_command(),
          export_command(),
          import_command(),
          migrate_command(),
          capture_command(),
          sql_command()}},
        {"other", {version_command()}}};
    return all;
}

const command* find_command(std::string_view name) {
    for (const command_group& group : all_commands())
        for (const command& each : group.commands)
            if (each.name == name) return &each;
    return nullptr;
}

void print_usage(std::ostream& out) {
    constexpr int name_columns = 26;
    out << "usage: streamld COMMAND [options]\n"
           "       streamld COMMAND --help\n"
           "\n"
           "streamld stores streams of events in SQLite or Postgres and serves them over HTTP, SSE "
           "and\n"
           "WebSocket. Run a command with --help to see its options and examples.\n";
    for (const command_group& group : all_commands()) {
        out << "\n" << group.title << ":\n";
        for (const command& each : group.commands)
            out << "  " << std::left << std::setw(name_columns)
                << std::string(each.name).append(" ").append(each.synopsis) << each.summary << "\n";
    }
    out << "\nexit status: 0 success, 1 failure, 2 invalid arguments or settings\n";
}

/// For guesses at tasks that have no command. Empty for other words.
std::string task_advice(std::string_view word) {
    if (word == "reload") return "; to reload the settings, send SIGHUP to the gateway";
    if (word == "stop") return "; to stop a gateway, send it SIGTERM";
    if (word == "create") return "; the first publish creates a stream";
    if (word == "init") return "; streamld serve creates the store";
    if (word == "dashboard") return "; a gateway serves the dashboard at its own URL";
    return {};
}

int report_unknown_command(const std::string& word) {
    if (word.starts_with('-'))
        return report_usage_error(
            "", "the first argument must be a command, as in: streamld serve " + word
        );
    std::vector<std::string> names;
    for (const command_group& group : all_commands())
        for (const command& each : group.commands)
            names.emplace_back(each.name);
    std::string hint = task_advice(word);
    if (hint.empty()) hint = did_you_mean(suggest_name(word, names));
    return report_usage_error("", "'" + word + "' is not a command" + hint);
}

int dispatch(std::span<const char* const> arguments) {
    if (arguments.empty()) {
        print_usage(std::cerr);
        return exit_usage;
    }
    std::string name = arguments.front();
    if (name == "--version" || name == "-V") name = "version";
    if (name == "help" && arguments.size() > 1) { // `streamld help backup`
        const command* const topic = find_command(arguments[1]);
        const std::array<const char*, 1> help{"--help"};
        return topic != nullptr ? execute(*topic, help) : report_unknown_command(arguments[1]);
    }
    if (name == "help" || is_help_option(name)) {
        print_usage(std::cout);
        return exit_done;
    }
    const command* const found = find_command(name);
    return found != nullptr ? execute(*found, arguments.subspan(1)) : report_unknown_command(name);
}

} // namespace

int run_command(std::span<const char* const> arguments) {
    install_standard_streams();
    const int status = dispatch(arguments);
    std::cout.flush();
    if (status != exit_done) return status; // The command has reported its own error.
    try {
        require_output_written();
        return exit_done;
    } catch (const std::runtime_error& fault) {
        std::cerr << "streamld: " << fault.what() << "\n";
        return exit_failed;
    }
}

} // namespace streamld::app
