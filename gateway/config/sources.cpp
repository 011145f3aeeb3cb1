#include "config/sources.hpp"

#include <utility>

namespace streamld::app {

namespace {

/// Takes the setting out of the others: it says where they are.
std::string take_config_path(given_values& from, std::vector<std::string>& faults) {
    const auto found = from.find("config");
    if (found == from.end()) return {};
    const given_value path = found->second.back();
    from.erase(found);
    if (path.text.empty()) faults.push_back(path.place + " is empty; specify a file");
    return path.text;
}

void override_with(given_values later, given_values& values) {
    for (auto& [name, given] : later)
        values[name] = std::move(given);
}

} // namespace

source_result read_sources(std::span<const char* const> arguments) {
    source_result environment;
    read_environment(environment);
    source_result options;
    read_options(arguments, options);
    source_result all;
    given_values above = std::move(environment.values);
    override_with(std::move(options.values), above);
    const std::string path = take_config_path(above, all.faults);
    if (!path.empty()) read_file(path, all);
    override_with(std::move(above), all.values);
    for (const source_result* source : {&environment, &options}) {
        all.faults.insert(all.faults.end(), source->faults.begin(), source->faults.end());
        all.warnings.insert(all.warnings.end(), source->warnings.begin(), source->warnings.end());
    }
    all.empty_variables = std::move(environment.empty_variables);
    all.wants_help = options.wants_help;
    return all;
}

} // namespace streamld::app
