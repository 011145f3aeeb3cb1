#include "base/nearest_word.hpp"
#include "config/sources.hpp"
#include "config/table.hpp"

#include <boost/algorithm/string/classification.hpp>
#include <boost/algorithm/string/split.hpp>

#include <algorithm>
#include <array>
#include <cctype>
#include <cstdlib>
#include <unistd.h>
#include <utility>

namespace streamld::app {

namespace {

constexpr std::string_view variable_prefix = "STREAMLD_";

std::string variable_of(std::string_view setting_name) {
    std::string variable{variable_prefix};
    for (const char c : setting_name)
        variable += c == '-' ? '_' : static_cast<char>(std::toupper(c));
    return variable;
}

std::vector<given_value>
values_of_list(const std::string& text, const std::string& variable, std::string_view separators) {
    std::vector<std::string> parts;
    boost::algorithm::split(
        parts, text, boost::algorithm::is_any_of(separators), boost::algorithm::token_compress_on
    );
    std::vector<given_value> values;
    for (const std::string& part : parts)
        if (!part.empty()) values.push_back({part, variable});
    return values;
}

void take_variable(const setting& row, const char* text, source_result& to) {
    const std::string variable = variable_of(row.name);
    std::vector<given_value> values{{text, variable}};
    if (row.is_list && *text != '\0') values = values_of_list(text, variable, row.list_separators);
    if (!values.empty()) to.values[row.name] = std::move(values);
}

/// Other programs can have variables with our prefix, so only a likely typo or guess gets a
/// warning.
void warn_of_slips(std::vector<std::string>& warnings) {
    // What the commands for a running gateway read.
    constexpr std::array<std::string_view, 2> others{"STREAMLD_TOKEN", "STREAMLD_URL"};
    for (char** each = environ; *each != nullptr; ++each) {
        const std::string_view entry{*each};
        const std::string_view variable = entry.substr(0, entry.find('='));
        if (!variable.starts_with(variable_prefix)) continue;
        const std::string_view name = variable.substr(variable_prefix.size());
        if (name == "CONFIG" || find_setting(name) != nullptr) continue;
        if (std::ranges::find(others, variable) != others.end()) continue;
        // Kubernetes sets STREAMLD_PORT to such a URL if a service is named streamld.
        if (entry.substr(variable.size()).starts_with("=tcp://")) continue;
        const std::string nearest = nearest_setting(name);
        if (!nearest.empty())
            warnings.push_back(
                std::string(variable) + " is not a setting" + did_you_mean(variable_of(nearest))
            );
    }
}

} // namespace

void read_environment(source_result& to) {
    const char* const path = std::getenv("STREAMLD_CONFIG");
    if (path != nullptr && *path != '\0') to.values["config"] = {{path, "STREAMLD_CONFIG"}};
    for (const setting_group& group : all_settings()) {
        for (const setting& row : group.settings) {
            const char* const text = std::getenv(variable_of(row.name).c_str());
            // An empty variable is as good as none, unless the gateway would stay open by it.
            if (text != nullptr && (*text != '\0' || row.rejects_empty_variable))
                take_variable(row, text, to);
            else if (text != nullptr)
                to.empty_variables.insert(row.name);
        }
    }
    warn_of_slips(to.warnings);
}

} // namespace streamld::app
