#pragma once
// What the commands of daily work have in common: `streamld NAME WORD... [options]`. Each has a
// file of its own here and talks to a running gateway.

#include "cli/common/command.hpp"
#include "http_client/connection.hpp"

#include <boost/program_options/options_description.hpp>
#include <boost/program_options/variables_map.hpp>

#include <cstddef>
#include <cstdint>
#include <optional>
#include <stdexcept>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::app {

/// Ends with exit_wrong_call; the text says what to write instead.
class wrong_call : public std::runtime_error {
public:
    using std::runtime_error::runtime_error;
};

inline constexpr std::string_view single_start_advice =
    "use only one of --after, --last, --since, --consumer and --latest";

/// The error message for an option whose value is not a whole number.
[[nodiscard]] std::string whole_number_advice(std::string_view option, std::string_view value);

struct daily_words {
    std::vector<std::string> words; // Those that belong to no option.
    boost::program_options::variables_map options;

    [[nodiscard]] bool has(const char* flag) const { return options[flag].as<bool>(); }

    /// Empty if the option was not given.
    [[nodiscard]] std::string text(const char* option) const;
    /// 0 to 2^53 - 1. Throws wrong_call.
    [[nodiscard]] std::optional<std::int64_t> number(const char* option) const;

    /// The gateway that the options name. Throws wrong_call.
    [[nodiscard]] http_client::target gateway() const;
};

struct daily_command {
    std::string_view name;
    std::string_view arguments = {}; // These two for the list of commands.
    std::string_view summary = {};
    std::string help; // What --help prints, before the options that say where the gateway is.
    std::size_t words_min = 0;
    std::size_t words_max = 0;
    std::string_view missing_word = {}; // What to say where there are fewer.
    bool needs_gateway = true;          // Takes --url, --ca and --token-file.
    void (*add_options)(boost::program_options::options_description& to) = nullptr;
    // Returns the exit status; exceptions are reported by the caller.
    int (*run)(const daily_words& words) = nullptr;
};

[[nodiscard]] daily_command publish_command();
[[nodiscard]] daily_command close_command();
[[nodiscard]] daily_command read_command();
[[nodiscard]] daily_command tail_command();
[[nodiscard]] daily_command streams_command();
[[nodiscard]] daily_command consumers_command();
[[nodiscard]] daily_command trim_command();
[[nodiscard]] daily_command delete_command();
[[nodiscard]] daily_command retention_command();
[[nodiscard]] daily_command schema_command();

/// All of these, and `token`, as rows of the list of commands.
[[nodiscard]] std::vector<command> daily_commands();

[[nodiscard]] int run_daily_command(const daily_command& which, command_arguments arguments);

} // namespace streamld::app
