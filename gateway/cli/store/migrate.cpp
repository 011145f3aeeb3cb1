#include "cli/common/progress_line.hpp"
#include "cli/store/command.hpp"
#include "server/store_start.hpp"
#include "store/open/maintenance.hpp"

#include <iostream>
#include <unistd.h>

namespace streamld::app {

namespace {

constexpr std::string_view migrate_help =
    "usage: streamld migrate STORE\n"
    "\n"
    "Updates a store's schema to this version of streamld. Make a backup first.\n"
    "\n"
    "If the store has format 2, the command updates its views, functions and triggers, and\n"
    "gateways can keep running. If it has format 1, which only early builds of 0.1.0 wrote,\n"
    "stop all gateways first, because those builds cannot use the converted store.\n"
    "`streamld verify` prints the format as the schema version.\n"
    "\n"
    "The migration is one transaction. If it fails or is interrupted, the store keeps its old\n"
    "format. On Postgres, connect as the owner of the streamld schema.\n"
    "\n"
    "`streamld serve` also updates a store, but it converts format 1 only if no other gateway\n"
    "can be using the store.\n"
    "See docs/operations/upgrade.md.\n"
    "\n"
    "arguments:\n"
    "  STORE  sqlite:PATH or postgres://USER@HOST/DB; can also be given as --store STORE\n"
    "\n"
    "examples:\n"
    "  streamld migrate sqlite:/var/lib/streamld/streamld.db\n";

/// Shows a progress bar on a terminal, and writes log lines otherwise.
store::migrate_report migrate_with_progress(const std::string& url) {
    progress_line line("migrating", progress_unit::events);
    const store::job_watch show = line.watch();
    const store::job_watch log = ::isatty(STDERR_FILENO) == 1 ? nullptr : make_migration_logger();
    return store::migrate(url, [&](const store::job_progress& now) {
        store::report(log, now);
        return show(now);
    });
}

int run_migrate(const invocation& call) {
    const store::migrate_report report = migrate_with_progress(call.text("store"));
    if (report.before == report.after)
        std::cout << "Nothing to do: schema version " << report.after.version << "\n";
    else if (report.before.version == report.after.version)
        std::cout << "Done: schema version " << report.after.version
                  << ", updated its views, functions or triggers\n";
    else
        std::cout << "Done: schema version " << report.after.version << ", migrated from version "
                  << report.before.version << "\n";
    return exit_done;
}

} // namespace

command migrate_command() {
    return with_store({
        .name = "migrate",
        .synopsis = "STORE",
        .summary = "convert a store to the current storage format",
        .help = std::string(migrate_help),
        .run = &run_migrate,
    });
}

} // namespace streamld::app
