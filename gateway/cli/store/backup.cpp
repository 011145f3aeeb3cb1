#include "cli/common/progress_line.hpp"
#include "cli/store/command.hpp"
#include "store/maintenance.hpp"

#include <boost/program_options/value_semantic.hpp>

#include <cstdlib>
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

int run_backup(const command_words& words) {
    const std::string& file = words.words.front();
    const std::string advice = store::backup_advice(words.store, file);
    if (!advice.empty()) {
        std::cerr << "streamld: use pg_dump to back up a Postgres store:\n  " << advice << "\n";
        return 2;
    }
    progress_line line("copying", progress_unit::bytes);
    store::backup_options options;
    options.may_replace = words.has("replace");
    options.watch = line.watch();
    store::back_up(words.store, file, std::move(options));
    return EXIT_SUCCESS;
}

} // namespace

store_command backup_command() {
    store_command command;
    command.name = "backup";
    command.arguments = "STORE FILE";
    command.summary = "back up a SQLite store while it is in use";
    command.help = backup_help;
    command.words_min = command.words_max = 1;
    command.add_options = [](boost::program_options::options_description& to) {
        to.add_options()("replace", boost::program_options::bool_switch());
    };
    command.run = &run_backup;
    return command;
}

} // namespace streamld::app
