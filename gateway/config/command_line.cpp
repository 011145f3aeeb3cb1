#include "config/command_line.hpp"

namespace streamld::app {

parsed_argument take_argument(command_arguments& rest, const value_predicate& is_value) {
    const std::string text = rest.front();
    rest = rest.subspan(1);
    if (is_help_option(text)) return {text, true, "help"};
    if (!text.starts_with("--")) return {text};
    if (const auto equals = text.find('='); equals != std::string::npos)
        return {text, true, text.substr(2, equals - 2), text.substr(equals + 1)};
    parsed_argument option{text, true, text.substr(2)};
    if (!rest.empty() && is_value(option.name, rest.front())) {
        option.value = rest.front();
        rest = rest.subspan(1);
    }
    return option;
}

} // namespace streamld::app
