// streamld close: ends a stream without an event. It never reads standard input, so that it can
// stand in any script.

#include "cli/client/command.hpp"
#include "cli/client/publisher.hpp"

#include <boost/program_options/value_semantic.hpp>

#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view close_help =
    "usage: streamld close STREAM [options]\n"
    "\n"
    "Closes a stream permanently. A closed stream can still be read, but it accepts no more\n"
    "events. If the stream does not exist, it is created empty and closed.\n"
    "\n"
    "examples:\n"
    "  streamld close job-7\n"
    "  streamld publish job-8 '{\"done\":true}' --close\n"
    "\n"
    "options:\n"
    "  --json  print the gateway's response as JSON\n";

int run_close(const daily_words& words) {
    publish_wish wish;
    wish.stream = words.words.front();
    wish.closes = true;
    const published_range end = publisher(words.gateway(), std::move(wish)).close("");
    if (words.has("json")) std::cout << end.json << std::endl;
    return exit_done;
}

} // namespace

daily_command close_command() {
    daily_command command;
    command.name = "close";
    command.arguments = "STREAM";
    command.summary = "close a stream, so that it accepts no more events";
    command.help = close_help;
    command.words_min = 1;
    command.words_max = 1;
    command.missing_word = "the stream name is missing; use: streamld close STREAM";
    command.add_options = [](boost::program_options::options_description& to) {
        to.add_options()("json", boost::program_options::bool_switch());
    };
    command.run = &run_close;
    return command;
}

} // namespace streamld::app
