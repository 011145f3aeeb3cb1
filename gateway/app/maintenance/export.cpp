#include "app/maintenance/command.hpp"
#include "app/maintenance/progress_line.hpp"
#include "app/standard_streams.hpp"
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
    "Writes streams as text, for `streamld import` into another store, of either engine. Events\n"
    "keep number, time, key, content type and payload byte for byte; streams their trims, epoch,\n"
    "consumers and idempotency keys. Gateways may go on meanwhile: the export is of one moment.\n"
    "\n"
    "  STORE             sqlite:PATH or postgres://USER@HOST/DB, as for serve; also --store STORE\n"
    "  --stream PREFIX   only streams whose names begin with it\n"
    "\n"
    "example:\n"
    "  streamld export streamld.db --stream orders. > orders.ndjson\n";

int run_export(const command_words& words) {
    if (::isatty(STDOUT_FILENO) == 1) {
        std::cerr << "streamld: this would fill your terminal; write it to a file: streamld export "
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
    command.summary = "write streams as text, with all that is theirs";
    command.help = export_help;
    command.add_options = [](boost::program_options::options_description& to) {
        to.add_options()("stream", boost::program_options::value<std::string>()->default_value(""));
    };
    command.run = &run_export;
    return command;
}

} // namespace streamld::app
