// The configuration: its file, the command line, and rules of retention.
#include "config/config.hpp"
#include "config/rule_text.hpp"
#include "config/sources.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/scratch_file.hpp"
#include "fuzz/targets.hpp"

namespace streamld::fuzz {

namespace {

std::vector<const char*> arguments_of(const std::vector<std::string>& words) {
    std::vector<const char*> arguments;
    for (const auto& word : words)
        arguments.push_back(word.c_str());
    return arguments;
}

/// What `streamld check` would print; nothing where there are faults. read_config() is not asked,
/// since it opens the files that settings name.
std::optional<std::string> described(const std::vector<std::string>& words) {
    const auto read = app::read_settings(arguments_of(words));
    if (!read.faults.empty()) return std::nullopt;
    return app::describe(read.value);
}

/// These are looked up on the machine as soon as they are read.
bool names_the_outside(const app::source_result& given) {
    return given.values.contains("schema") || given.values.contains("socket-group") ||
           given.values.contains("config");
}

bool try_arguments(const std::vector<std::string>& words) {
    const auto printed = described(words);
    if (!printed) return false;
    require(
        described({"--config", scratch_file(*printed)}) == printed,
        "printed settings are a file with the same settings",
        *printed
    );
    return true;
}

bool try_command_line(std::string_view lines) {
    if (contains(lines, "\r")) return false; // A value in a file cannot contain a line ending.
    std::vector<std::string> words;
    while (!lines.empty())
        words.emplace_back(take_part(lines));
    app::source_result given;
    app::read_options(arguments_of(words), given);
    return !names_the_outside(given) && try_arguments(words);
}

} // namespace

bool try_settings(std::string_view input) {
    if (input.starts_with('-')) return try_command_line(input);
    const auto path = scratch_file(input);
    app::source_result given;
    app::read_file(path, given);
    return given.faults.empty() && !names_the_outside(given) && try_arguments({"--config", path});
}

bool try_rules(std::string_view input) {
    const auto rule = unless_refused<std::invalid_argument>([&] { return app::parse_rule(input); });
    if (!rule) return false;
    const auto text = app::rule_text(*rule);
    require(text.find_first_of(" ,") == text.npos, "a rule can stand in a list", text);
    require(app::parse_rule(text) == *rule, "a rule survives its text", text);
    return true;
}

} // namespace streamld::fuzz
