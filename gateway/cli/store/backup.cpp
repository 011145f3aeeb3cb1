#include "cli/common/progress_line.hpp"
#include "cli/store/command.hpp"
#include "store/open/maintenance.hpp"

#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view backup_help =
    "usage: streamld backup STORE FILE [options]\n"
    "\n"
    "Copies a SQLite store to a new file while gateways and other programs keep using the\n"
    "store. The backup is a consistent copy of the entire database, including your own tables.\n"
    "FILE appears only when the backup is complete and on disk. While the backup runs, the\n"
    "store's -wal file grows with every published event.\n"
    "\n"
    "For a Postgres store, the command prints the pg_dump command to run instead.\n"
    "See also `streamld verify`, `streamld restore` and docs/operations/backup.md.\n"
    "\n"
    "arguments:\n"
    "  STORE  sqlite:PATH; can also be given as --store STORE\n"
    "  FILE   the backup file to create\n"
    "\n"
    "examples:\n"
    "  streamld backup sqlite:/var/lib/streamld/streamld.db copy.db\n"
    "\n"
    "options:\n"
    "  --replace  overwrite FILE if it exists\n";

int run_backup(const invocation& call) {
    const std::string& file = call.operands.front();
    const std::string advice = store::backup_advice(call.text("store"), file);
    if (!advice.empty()) {
        std::cerr << "streamld: use pg_dump to back up a Postgres store:\n  " << advice << "\n";
        return exit_usage;
    }
    progress_line line("copying", progress_unit::bytes);
    store::backup_options options;
    options.may_replace = call.has("replace");
    options.watch = line.watch();
    store::back_up(call.text("store"), file, std::move(options));
    return exit_done;
}

} // namespace

command backup_command() {
    return with_store({
        .name = "backup",
        .synopsis = "STORE FILE",
        .summary = "back up a SQLite store while it is in use",
        .help = std::string(backup_help),
        .flags = {"replace"},
        .operands_min = 1,
        .operands_max = 1,
        .missing_operand_error = "the file name is missing; give it after the store",
        .run = &run_backup,
    });
}

} // namespace streamld::app
