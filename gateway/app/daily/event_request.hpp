#pragma once
// What `read` and `tail` have in common: which events they want, as options and as a request.

#include "app/daily/answer.hpp"
#include "app/daily/command.hpp"

#include <string_view>

namespace streamld::app {

/// Where to begin, how many, and how they are printed.
void add_event_options(boost::program_options::options_description& to);

/// A command that prints events of one stream. `help` ends with what --after means to it; the other
/// options follow.
[[nodiscard]] daily_command event_command(
    std::string_view name,
    std::string_view summary,
    std::string_view help,
    int (*run)(const daily_words& words)
);

/// Asks for the events that the options choose. Where to begin they say the first time only: then
/// the command knows its place, and has it in `others` or in a header.
[[nodiscard]] remote::request
request_events(const daily_words& words, bool is_first, query_parameters others);

} // namespace streamld::app
