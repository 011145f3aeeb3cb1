#include "app/maintenance/command.hpp"
#include "app/maintenance/progress_line.hpp"
#include "store/maintenance.hpp"

#include <cstdlib>
#include <iostream>
#include <unistd.h>

namespace streamld::app {

namespace {

constexpr std::string_view import_help =
    "usage: streamld import STORE < FILE\n"
    "\n"
    "Reads what `streamld export` wrote into a store, which is created where there is none.\n"
    "Events that are there already are compared and skipped. So an import that was cut goes on\n"
    "when you start it again, and importing a newer export adds what is new. A store that has\n"
    "other events under the name of a stream is refused. Running gateways deliver the events at\n"
    "once.\n"
    "\n"
    "  STORE   sqlite:PATH or postgres://USER@HOST/DB, as for serve; also --store STORE\n"
    "\n"
    "To move a store without missing an event: export and import while it is in use, stop its\n"
    "publishers, then do both once more, which takes only as long as reading. An import\n"
    "removes no stream and no rule: in between remove none, and run with --apply-retention off.\n"
    "\n"
    "example:\n"
    "  streamld import postgres://streamld@127.0.0.1/streamld < streams.ndjson\n";

int run_import(const command_words& words) {
    if (::isatty(STDIN_FILENO) == 1) {
        std::cerr << "streamld: say what to import: streamld import STORE < FILE\n";
        return 2;
    }
    store::move_report report;
    {
        progress_line line("importing", progress_unit::events);
        report = store::import_store(std::cin, words.store, line.watch());
    }
    std::cout << counted(report.streams, "stream") << ", " << counted(report.events, "event");
    if (report.events_there_already > 0)
        std::cout << ", " << report.events_there_already << " of them there already";
    std::cout << "\n";
    return EXIT_SUCCESS;
}

} // namespace

store_command import_command() {
    store_command command;
    command.name = "import";
    command.arguments = "STORE < FILE";
    command.summary = "read them into another store, of either engine";
    command.help = import_help;
    command.run = &run_import;
    return command;
}

} // namespace streamld::app
