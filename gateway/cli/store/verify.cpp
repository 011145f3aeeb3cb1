#include "base/printable.hpp"
#include "cli/common/progress_line.hpp"
#include "cli/store/command.hpp"
#include "store/open/maintenance.hpp"
#include "store/open/open_store.hpp"

#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view verify_help =
    "usage: streamld verify STORE [options]\n"
    "\n"
    "Checks that a store or a backup is intact, and prints one line for each problem. The\n"
    "command runs the database's own integrity check, checks the tables, and checks that no\n"
    "stream is missing an event. It changes nothing, and gateways can keep running.\n"
    "\n"
    "See also `streamld backup` and `streamld restore`.\n"
    "\n"
    "arguments:\n"
    "  STORE  sqlite:PATH or postgres://USER@HOST/DB; can also be given as --store STORE\n"
    "\n"
    "examples:\n"
    "  streamld verify copy.db\n"
    "  streamld verify postgres://streamld@127.0.0.1/streamld\n"
    "\n"
    "options:\n"
    "  --quick  skip the slow check of the indexes (SQLite only)\n"
    "\n"
    "exit status: 0 the store is intact, 1 it is damaged or cannot be read, 2 invalid usage\n";

int run_verify(const invocation& call) {
    store::verify_options options;
    options.is_quick = call.has("quick");
    store::verify_report report(0);
    {
        progress_line line("checking", progress_unit::events);
        options.watch = line.watch();
        report = store::verify(call.text("store"), options);
    }
    for (const std::string& table : report.unchecked_tables)
        std::cerr << "streamld: warning: only your application can check the table "
                  << printable(table) << "\n";
    for (const std::string& fault : report.faults())
        std::cout << printable(fault) << "\n";
    if (report.fault_count() > report.faults().size())
        std::cout << "... and " << report.fault_count() - report.faults().size() << " more\n";
    std::cout << printable(store::printable_store_url(call.text("store"))) << " is "
              << (report.is_whole() ? "intact" : "damaged") << ": "
              << counted(report.streams, "stream") << ", " << counted(report.events, "event")
              << ", " << counted(report.consumers, "consumer") << ", schema version "
              << report.schema_version << "\n";
    if (report.is_whole()) return exit_done;
    std::cout
        << "Keep a copy of the damaged store, then restore a backup; see streamld restore --help\n";
    return exit_failed;
}

} // namespace

command verify_command() {
    return with_store({
        .name = "verify",
        .synopsis = "STORE",
        .summary = "check that a store or a backup is intact",
        .help = std::string(verify_help),
        .flags = {"quick"},
        .run = &run_verify,
    });
}

} // namespace streamld::app
