#include "cli/arguments.hpp"

#include "base/nearest_word.hpp"

#include <boost/program_options/parsers.hpp>
#include <boost/program_options/positional_options.hpp>

#include <algorithm>
#include <utility>

namespace streamld::app {

namespace options = boost::program_options;

namespace {

std::string describe_unknown(const std::string& typed, const options::options_description& known) {
    std::vector<std::string> names;
    for (const auto& option : known.options())
        if (option->long_name() != "stray") names.push_back("--" + option->long_name());
    return typed + " is not an option" + did_you_mean(nearest_word(typed, names));
}

} // namespace

options::variables_map read_arguments_and_words(
    std::span<const char* const> arguments,
    options::options_description known,
    std::vector<std::string>& words
) {
    std::vector<std::string> all{arguments.begin(), arguments.end()};
    std::ranges::replace(all, "-h", "--help");
    namespace style = options::command_line_style;
    // Never guessed from their beginning: a typo is a fault.
    const int long_names = style::allow_long | style::long_allow_adjacent | style::long_allow_next;
    known.add_options()("stray", options::value<std::vector<std::string>>());
    options::positional_options_description stray;
    stray.add("stray", -1);
    options::command_line_parser parser{all};
    parser.options(known).positional(stray).style(long_names);
    options::variables_map values;
    try {
        options::store(parser.run(), values);
    } catch (const options::unknown_option& fault) {
        throw options::error(describe_unknown(fault.get_option_name(), known));
    }
    options::notify(values);
    if (values.count("stray") > 0) words = values["stray"].as<std::vector<std::string>>();
    return values;
}

options::variables_map read_arguments(
    std::span<const char* const> arguments,
    options::options_description known,
    std::vector<std::string>& faults
) {
    std::vector<std::string> strays;
    auto values = read_arguments_and_words(arguments, std::move(known), strays);
    // A word that strays is named, which Boost does not.
    for (const std::string& word : strays)
        faults.push_back("'" + word + "' is not an option");
    return values;
}

} // namespace streamld::app
