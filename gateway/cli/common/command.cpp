#include "cli/common/command.hpp"

#include "api/http/parameters.hpp"
#include "base/nearest_word.hpp"
#include "base/printable.hpp"
#include "config/suggestion.hpp"
#include "store/errors.hpp"

#include <algorithm>
#include <iostream>

namespace streamld::app {

namespace {

bool is_listed(const std::vector<std::string>& names, const std::string& name) {
    return std::ranges::find(names, name) != names.end();
}

bool takes_value(const command& definition, const std::string& name) {
    return is_listed(definition.options, name) || is_listed(definition.lists, name);
}

void check_option(const command& definition, const parsed_argument& option) {
    const std::string label = "option '--" + option.name + "'";
    const bool needs_value = takes_value(definition, option.name);
    if (option.text == "--" + option.name + "=")
        throw usage_error(
            "the argument for " + label + " should follow immediately after the equal sign"
        );
    if (!needs_value && option.name != "help" && !is_listed(definition.flags, option.name))
        throw usage_error(option.text + " is not an option" + option_hint(definition, option.name));
    if (needs_value && !option.value)
        throw usage_error("the required argument for " + label + " is missing");
    if (!needs_value && option.value) throw usage_error(label + " does not take any arguments");
}

invocation parse_invocation(const command& definition, command_arguments rest) {
    const auto is_value = [&](const std::string& name, std::string_view) {
        return takes_value(definition, name);
    };
    invocation call{definition, rest};
    std::vector<std::string> repeated;
    while (!rest.empty() && std::string_view(rest.front()) != "--") {
        const parsed_argument argument = take_argument(rest, is_value);
        if (argument.is_option) check_option(definition, argument);
        if (!argument.is_option) {
            call.operands.push_back(argument.text);
            continue;
        }
        const auto [entry, is_new] = call.values.try_emplace(argument.name);
        if (argument.value) entry->second.push_back(*argument.value);
        if (!is_new && !is_listed(definition.lists, argument.name))
            repeated.push_back(argument.name);
    }
    if (!repeated.empty())
        throw usage_error("option '--" + repeated.front() + "' cannot be specified more than once");
    // Everything after "--" is an operand.
    if (!rest.empty()) call.operands.insert(call.operands.end(), rest.begin() + 1, rest.end());
    return call;
}

} // namespace

std::string invocation::text(const std::string& option) const {
    return has(option) ? values.at(option).at(0) : std::string{};
}

std::optional<std::int64_t> invocation::number(const std::string& option) const {
    if (!has(option)) return std::nullopt;
    const auto parsed = api::parse_offset(text(option));
    if (!parsed) throw usage_error(whole_number_advice(option, text(option)));
    return parsed;
}

int execute(const command& definition, command_arguments arguments) {
    try {
        if (definition.forwards_arguments) return definition.run({definition, arguments});
        const invocation call = parse_invocation(definition, arguments);
        return call.has("help") ? print_help(definition.help) : definition.run(call);
    } catch (const usage_error& error) {
        return report_usage_error(definition.name, error.what());
    } catch (const store::error& error) {
        std::cerr << "streamld: " << error.detail() << "\n";
    } catch (const std::exception& error) {
        std::cerr << "streamld: " << error.what() << "\n";
    }
    return exit_failed;
}

std::string option_hint(const command& definition, std::string_view name) {
    std::vector<std::string> known{"help"};
    for (const auto* names : {&definition.lists, &definition.options, &definition.flags})
        known.insert(known.end(), names->begin(), names->end());
    const std::string nearest = suggest_name(name, known);
    return nearest.empty() ? "" : did_you_mean("--" + nearest);
}

int print_help(std::string_view text) {
    std::cout << text;
    return exit_done;
}

int report_usage_error(std::string_view command_name, const std::string& message) {
    std::cerr << "streamld: " << printable(message) << "\nstreamld: see streamld " << command_name
              << (command_name.empty() ? "" : " ") << "--help\n";
    return exit_usage;
}

std::string whole_number_advice(std::string_view option, std::string_view value) {
    return "--" + std::string{option} + " must be a whole number, not '" + std::string{value} + "'";
}

void warn_of_literal_star(std::string_view text, std::string_view advice) {
    if (text.find('*') == std::string_view::npos) return;
    std::cerr << "streamld: warning: the * in '" << printable(text)
              << "' is taken literally, not as a wildcard; " << advice << "\n";
}

} // namespace streamld::app
