#pragma once
// What the commands that work on a store have in common: `streamld NAME STORE ...`. Each has a file
// of its own here with its words; the work itself is in store/maintenance.hpp. Exit status 0; 1 for
// the store; 2 for the words.

#include "cli/common/command.hpp"

#include <boost/program_options/options_description.hpp>
#include <boost/program_options/variables_map.hpp>

#include <cstddef>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::app {

struct command_words {
    std::string store;              // The first word, or what --store says.
    std::vector<std::string> words; // Behind the store.
    boost::program_options::variables_map options;

    [[nodiscard]] bool has(const char* flag) const { return options[flag].as<bool>(); }

    [[nodiscard]] std::string text(const char* option) const {
        return options[option].as<std::string>();
    }
};

struct store_command {
    std::string_view name;
    std::string_view arguments; // These two for the list of commands.
    std::string_view summary;
    std::string_view help;     // What --help prints.
    std::size_t words_min = 0; // Behind the store.
    std::size_t words_max = 0;
    void (*add_options)(boost::program_options::options_description& to) = nullptr;
    // Returns the exit status; store::error is reported by the caller.
    int (*run)(const command_words& words) = nullptr;
};

/// "1 stream", "2 streams".
template <class Number>
[[nodiscard]] std::string counted(Number number, const std::string& thing) {
    return std::to_string(number) + " " + thing + (number == 1 ? "" : "s");
}

[[nodiscard]] store_command backup_command();
[[nodiscard]] store_command verify_command();
[[nodiscard]] store_command restore_command();
[[nodiscard]] store_command export_command();
[[nodiscard]] store_command import_command();
[[nodiscard]] store_command migrate_command();

/// All of these as rows of the list of commands.
[[nodiscard]] std::vector<command> store_commands();

} // namespace streamld::app
