// Reads settings from the command line. One run reports all errors, not only the first.

#include "base/nearest_word.hpp"
#include "config/command_line.hpp"
#include "config/sources.hpp"
#include "config/table.hpp"

namespace streamld::app {

namespace {

/// Unlike a name in the config file, an option must be spelled exactly as in --help.
const setting* find_option(const std::string& name) {
    const setting* const found = find_setting(name);
    return found != nullptr && found->name == name ? found : nullptr;
}

/// An unknown option also takes a value, which would otherwise cause a second error.
bool is_setting_value(const std::string& name, std::string_view next) {
    const setting* const row = find_option(name);
    return (row == nullptr || !row->is_flag) && !next.starts_with("--");
}

/// For example "; did you mean --listen?".
std::string setting_hint(std::string_view name) {
    const std::string nearest = nearest_setting(name);
    return nearest.empty() ? "" : did_you_mean("--" + nearest);
}

void add_setting(const parsed_argument& option, source_result& to) {
    const std::string label = "--" + option.name;
    const setting* const row = find_option(option.name);
    if (row == nullptr && option.name != "config") {
        to.faults.push_back(label + " is not an option" + setting_hint(option.name));
    } else if (!option.value && (row == nullptr || !row->is_flag)) {
        to.faults.push_back(label + " needs a value");
    } else {
        std::vector<given_value>& given = to.values[option.name];
        if (!given.empty() && (row == nullptr || !row->is_list))
            to.faults.push_back(label + " is specified twice");
        given.push_back({option.value.value_or("on"), label});
    }
}

/// An operand with one dash, such as -p, is a guess at a short option.
std::string operand_fault(const std::string& operand) {
    const std::string hint = operand.starts_with('-') ? setting_hint(operand.substr(1)) : "";
    return "'" + operand + "' is not an option" + hint;
}

/// If an option names a file of secrets, an operand may be part of a secret given by mistake.
void reject_operands(const std::vector<std::string>& operands, source_result& to) {
    bool is_shown = true;
    for (const auto& [name, given] : to.values)
        if (const setting* const row = find_setting(name)) is_shown &= !row->names_secrets;
    for (const std::string& operand : operands)
        to.faults.push_back(
            is_shown ? operand_fault(operand)
                     : "unexpected argument (not shown, because it may be a secret); --tokens, "
                       "--jwt-keys and --webhooks each accept one file name"
        );
}

} // namespace

void read_options(command_arguments arguments, source_result& to) {
    std::vector<std::string> operands;
    while (!arguments.empty()) {
        const parsed_argument argument = take_argument(arguments, is_setting_value);
        if (is_help_option(argument.text))
            to.wants_help = true;
        else if (argument.is_option)
            add_setting(argument, to);
        else
            operands.push_back(argument.text);
    }
    reject_operands(operands, to);
}

} // namespace streamld::app
