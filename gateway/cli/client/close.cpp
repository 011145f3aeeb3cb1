// streamld close: ends a stream without an event. It never reads standard input, so that it can
// stand in any script.

#include "cli/client/command.hpp"
#include "cli/client/publisher.hpp"
#include "cli/common/target_options.hpp"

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

int run_close(const invocation& call) {
    publish_wish wish;
    wish.stream = call.operands.front();
    wish.closes = true;
    const published_range end = publisher(read_target(call), std::move(wish)).close("");
    if (call.has("json")) std::cout << end.json << std::endl;
    return exit_done;
}

} // namespace

command close_command() {
    return with_gateway({
        .name = "close",
        .synopsis = "STREAM",
        .summary = "close a stream, so that it accepts no more events",
        .help = std::string(close_help),
        .flags = {"json"},
        .operands_min = 1,
        .operands_max = 1,
        .missing_operand_error = "the stream name is missing; use: streamld close STREAM",
        .run = &run_close,
    });
}

} // namespace streamld::app
