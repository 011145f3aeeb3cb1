#include "cli/common/progress_line.hpp"
#include "cli/store/command.hpp"
#include "store/open/maintenance.hpp"

#include <iostream>
#include <unistd.h>

namespace streamld::app {

namespace {

constexpr std::string_view import_help =
    "usage: streamld import STORE [options] < FILE\n"
    "\n"
    "Loads the output of `streamld export` into a store, and creates the store if necessary.\n"
    "Running gateways deliver the imported events in their original order. To sort a large\n"
    "export, the command needs a temporary file of about the same size in TMPDIR or /var/tmp.\n"
    "\n"
    "The import skips events that the store already has. You can therefore run an\n"
    "interrupted import again, or import a newer export to add the new events. The import\n"
    "fails if the store has different events in a stream of the same name. An import never\n"
    "removes a stream or a retention rule.\n"
    "\n"
    "The export may lack events that subscribers have received, so the imported streams get new\n"
    "epochs, and those subscribers receive a gap. To move a store without a gap, see\n"
    "docs/operations/moving-a-store.md.\n"
    "\n"
    "arguments:\n"
    "  STORE  sqlite:PATH or postgres://USER@HOST/DB; can also be given as --store STORE\n"
    "\n"
    "examples:\n"
    "  streamld import postgres://streamld@127.0.0.1/streamld < streams.ndjson\n"
    "\n"
    "options:\n"
    "  --keep-epochs  keep the epochs, because the last import will have every event of the\n"
    "                 source; give the option from the first import on\n";

int run_import(const invocation& call) {
    if (::isatty(STDIN_FILENO) == 1) {
        std::cerr
            << "streamld: the export must be on standard input: streamld import STORE < FILE\n";
        return exit_usage;
    }
    store::move_report report;
    {
        progress_line line("importing", progress_unit::events);
        const auto epochs =
            call.has("keep-epochs") ? store::epoch_policy::keep : store::epoch_policy::renew;
        report = store::import_store(std::cin, call.text("store"), line.watch(), epochs);
    }
    std::cout << counted(report.streams, "stream") << ", " << counted(report.events, "event");
    if (report.events_there_already > 0)
        std::cout << ", " << report.events_there_already << " of them already in the store";
    std::cout << "\n";
    return exit_done;
}

} // namespace

command import_command() {
    return with_store({
        .name = "import",
        .synopsis = "STORE < FILE",
        .summary = "import an export into a SQLite or Postgres store",
        .help = std::string(import_help),
        .flags = {"keep-epochs"},
        .run = &run_import,
    });
}

} // namespace streamld::app
