#include "cli/commands.hpp"

#include "base/nearest_word.hpp"
#include "base/printable.hpp"
#include "cli/client/command.hpp"
#include "cli/common/command.hpp"
#include "cli/common/standard_streams.hpp"
#include "cli/doctor/doctor.hpp"
#include "cli/store/command.hpp"
#include "store/open_store.hpp"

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

int run_version(command_arguments arguments) {
    const auto is_help = [](std::string_view word) { return word == "--help" || word == "-h"; };
    if (std::ranges::any_of(arguments, is_help))
        std::cout << "usage: streamld version\n\n"
                     "Prints the versions of streamld and of the libraries built into it.\n";
    else
        std::cout << "streamld " << STREAMLD_VERSION << "\nSQLite " << store::sqlite_version()
                  << "\n"
                  << bundled_libraries();
    return exit_done;
}

command version_command() {
    return {"version", "", "print the version (also --version or -V)", &run_version};
}

std::vector<command> commands_of_stores() {
    std::vector<command> rows = store_commands();
    rows.push_back(sql_command());
    return rows;
}

const std::vector<command_group>& all_commands() {
    static const std::vector<command_group> all{
        {"run a gateway",
         {serve_command(), mirror_command(), check_command(), health_command(), doctor_command()}},
        {"work with a running gateway", daily_commands()},
        {"maintain a store", commands_of_stores()},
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
            out << "  " << std::left << std::setw(name_columns) << each.name + " " + each.arguments
                << each.summary << "\n";
    }
    out << "\nexit status: 0 success, 1 failure, 2 invalid arguments or settings\n";
}

int refuse_unknown(const std::string& word) {
    if (word.starts_with('-'))
        return refuse_call(
            "", "the first argument must be a command, as in: streamld serve " + word
        );
    std::vector<std::string> names;
    for (const command_group& group : all_commands())
        for (const command& each : group.commands)
            names.push_back(each.name);
    return refuse_call(
        "", "'" + word + "' is not a command" + did_you_mean(nearest_word(word, names))
    );
}

int dispatch(std::span<const char* const> arguments) {
    if (arguments.empty()) {
        print_usage(std::cerr);
        return exit_wrong_call;
    }
    std::string name = arguments.front();
    if (name == "--version" || name == "-V") name = "version";
    if (name == "help" && arguments.size() > 1) { // `streamld help backup`
        const command* const asked = find_command(arguments[1]);
        const std::array<const char*, 1> help{"--help"};
        return asked != nullptr ? asked->run(help) : refuse_unknown(arguments[1]);
    }
    if (name == "help" || name == "--help" || name == "-h") {
        print_usage(std::cout);
        return exit_done;
    }
    const command* const found = find_command(name);
    return found != nullptr ? found->run(arguments.subspan(1)) : refuse_unknown(name);
}

} // namespace

int refuse_call(std::string_view command, const std::string& fault) {
    std::cerr << "streamld: " << printable(fault) << "\nstreamld: see streamld " << command
              << (command.empty() ? "" : " ") << "--help\n";
    return exit_wrong_call;
}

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
