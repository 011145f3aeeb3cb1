#pragma once
// Who gave which setting: the configuration file, the environment (STREAMLD_*), the command line.
// The later one counts. Texts only; what they mean is the rows' business (setting.hpp).

#include <functional>
#include <map>
#include <set>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::app {

struct given_value {
    std::string text;
    // How a fault names it: "--heartbeat", "STREAMLD_HEARTBEAT", "streamld.conf:7: heartbeat".
    std::string place;
};

/// By the setting's name. One that is no list has one value.
using given_values = std::map<std::string, std::vector<given_value>, std::less<>>;

struct source_result {
    given_values values;
    std::set<std::string> empty_variables; // The settings whose variables were ignored.
    std::vector<std::string> faults;
    std::vector<std::string> warnings;
    bool wants_help = false;
};

[[nodiscard]] source_result read_sources(std::span<const char* const> arguments);

// Each source for itself. `config` is among the values of the last two.

void read_file(const std::string& path, source_result& to);
void read_environment(source_result& to);
void read_options(std::span<const char* const> arguments, source_result& to);

} // namespace streamld::app
