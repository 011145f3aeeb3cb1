#include "app/maintenance/command.hpp"
#include "store/maintenance.hpp"

#include <cstdlib>
#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view migrate_help =
    "usage: streamld migrate STORE\n"
    "\n"
    "Updates the database schema of a store for this version of streamld.\n"
    "\n"
    "`streamld serve` applies backward-compatible schema changes itself. Only this command\n"
    "applies incompatible changes, so run it after you have upgraded all gateways of the\n"
    "store. This version has no incompatible changes.\n"
    "\n"
    "arguments:\n"
    "  STORE  sqlite:PATH or postgres://USER@HOST/DB; can also be given as --store STORE\n"
    "\n"
    "examples:\n"
    "  streamld migrate sqlite:/var/lib/streamld/streamld.db\n";

int run_migrate(const command_words& words) {
    const store::migrate_report report = store::migrate(words.store);
    std::cout << (report.before == report.after ? "Nothing to do" : "Done") << ": schema version "
              << report.after.version << ", with " << counted(report.after.additions, "addition")
              << "\n";
    return EXIT_SUCCESS;
}

} // namespace

store_command migrate_command() {
    store_command command;
    command.name = "migrate";
    command.arguments = "STORE";
    command.summary = "update the database schema of a store";
    command.help = migrate_help;
    command.run = &run_migrate;
    return command;
}

} // namespace streamld::app
