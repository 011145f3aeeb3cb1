#include "base/printable.hpp"
#include "cli/common/progress_line.hpp"
#include "cli/common/standard_streams.hpp"
#include "cli/store/command.hpp"
#include "store/open/maintenance.hpp"

#include <cerrno>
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
    "The export includes consumers, retention rules and schemas, and it is consistent even\n"
    "while gateways use the store. See docs/operations/moving-a-store.md.\n"
    "\n"
    "arguments:\n"
    "  STORE  sqlite:PATH or postgres://USER@HOST/DB; can also be given as --store STORE\n"
    "\n"
    "examples:\n"
    "  streamld export streamld.db --stream orders. > orders.ndjson\n"
    "\n"
    "options:\n"
    "  --stream PREFIX  export only streams whose names start with PREFIX, which can end\n"
    "                   with *\n";

int run_export(const invocation& call) {
    if (::isatty(STDOUT_FILENO) == 1) {
        std::cerr << "streamld: an export cannot be written to a terminal; redirect it to a file: "
                     "streamld export "
                     "STORE > FILE\n";
        return exit_usage;
    }
    set_machine_readable_output();
    progress_line line("exporting", progress_unit::events);
    store::export_options options;
    options.prefix = call.text("stream");
    if (options.prefix.ends_with('*')) options.prefix.pop_back();
    warn_of_literal_star(options.prefix, "--stream takes a prefix, which can only end with *");
    options.watch = line.watch();
    const auto report = store::export_store(call.text("store"), std::cout, options);
    if (report.streams == 0 && !options.prefix.empty())
        std::cerr << "streamld: warning: the export has no streams, because no name starts with '"
                  << printable(options.prefix) << "'\n";
    // Some file systems report a full disk only here. Pipes and devices cannot be synchronized.
    if (::fsync(STDOUT_FILENO) != 0 && errno != EINVAL && errno != EROFS)
        throw std::system_error(errno, std::generic_category(), "the output cannot be written");
    return exit_done;
}

} // namespace

command export_command() {
    return with_store({
        .name = "export",
        .synopsis = "STORE > FILE",
        .summary = "export streams as NDJSON",
        .help = std::string(export_help),
        .options = {"stream"},
        .run = &run_export,
    });
}

} // namespace streamld::app
