#include "cli/common/progress_line.hpp"
#include "cli/common/standard_streams.hpp"
#include "cli/store/command.hpp"
#include "store/maintenance.hpp"

#include <boost/program_options/value_semantic.hpp>

#include <cerrno>
#include <cstdlib>
#include <iostream>
#include <system_error>
#include <unistd.h>

namespace streamld::app {

namespace {

constexpr std::string_view export_help =
    "usage: streamld export STORE [options] > FILE\n"
    "       streamld export STORE | streamld import OTHER-STORE\n"
    "\n"
    "Writes streams as NDJSON, which `streamld import` loads into a SQLite or Postgres store.\n"
    "Each event keeps its sequence number, time, key, content type and exact payload. Each\n"
    "stream keeps its epoch, consumers and idempotency keys. Retention rules and schemas are\n"
    "included, and so is the order of events across streams. The export is consistent even\n"
    "while gateways use the store.\n"
    "\n"
    "arguments:\n"
    "  STORE  sqlite:PATH or postgres://USER@HOST/DB; can also be given as --store STORE\n"
    "\n"
    "examples:\n"
    "  streamld export streamld.db --stream orders. > orders.ndjson\n"
    "\n"
    "options:\n"
    "  --stream PREFIX  export only streams whose names start with PREFIX\n";

int run_export(const command_words& words) {
    if (::isatty(STDOUT_FILENO) == 1) {
        std::cerr << "streamld: an export cannot be written to a terminal; redirect it to a file: "
                     "streamld export "
                     "STORE > FILE\n";
        return 2;
    }
    set_machine_readable_output();
    progress_line line("exporting", progress_unit::events);
    store::export_options options;
    options.prefix = words.text("stream");
    options.watch = line.watch();
    store::export_store(words.store, std::cout, options);
    // Some file systems report a full disk only here. Pipes and devices cannot be synchronized.
    if (::fsync(STDOUT_FILENO) != 0 && errno != EINVAL && errno != EROFS)
        throw std::system_error(errno, std::generic_category(), "the output cannot be written");
    return EXIT_SUCCESS;
}

} // namespace

store_command export_command() {
    store_command command;
    command.name = "export";
    command.arguments = "STORE > FILE";
    command.summary = "export streams as NDJSON";
    command.help = export_help;
    command.add_options = [](boost::program_options::options_description& to) {
        to.add_options()("stream", boost::program_options::value<std::string>()->default_value(""));
    };
    command.run = &run_export;
    return command;
}

} // namespace streamld::app
