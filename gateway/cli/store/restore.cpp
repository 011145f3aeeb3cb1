#include "cli/common/progress_line.hpp"
#include "cli/store/command.hpp"
#include "store/maintenance.hpp"

#include <boost/program_options/value_semantic.hpp>

#include <cstdlib>
#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view restore_help =
    "usage: streamld restore STORE BACKUP [options]\n"
    "       streamld restore STORE\n"
    "\n"
    "Replaces a SQLite store with a backup in one atomic step, even while gateways are running.\n"
    "Events that were published after the backup are removed from the store. Their sequence\n"
    "numbers will be reused, so every stream gets a new epoch and readers receive a gap.\n"
    "The command keeps a copy of the replaced store and prints its file name.\n"
    "\n"
    "Without BACKUP, the command only gives every stream a new epoch. Run this form after you\n"
    "restore a store in another way, such as a file copy, pg_restore or point-in-time recovery.\n"
    "\n"
    "arguments:\n"
    "  STORE   sqlite:PATH or postgres://USER@HOST/DB; can also be given as --store STORE\n"
    "  BACKUP  a file created by `streamld backup`\n"
    "\n"
    "examples:\n"
    "  streamld restore sqlite:/var/lib/streamld/streamld.db copy.db\n"
    "\n"
    "options:\n"
    "  --discard  do not keep a copy of the replaced store\n";

int put_back(const command_words& words) {
    store::restore_report report;
    {
        progress_line line("restoring", progress_unit::bytes);
        store::restore_options options;
        options.may_discard = words.has("discard");
        options.watch = line.watch();
        report = store::restore(words.store, words.words.front(), std::move(options));
    }
    std::cout << counted(report.streams, "stream") << " restored\n";
    if (!report.kept.empty())
        std::cout << "The previous store was saved as " << report.kept
                  << "; delete it when you no longer need it\n";
    return EXIT_SUCCESS;
}

int run_restore(const command_words& words) {
    if (!words.words.empty()) return put_back(words);
    const auto streams = store::renew_epochs(words.store);
    std::cout << counted(streams, "stream")
              << " got a new epoch, so that readers detect the restore\n";
    return EXIT_SUCCESS;
}

} // namespace

store_command restore_command() {
    store_command command;
    command.name = "restore";
    command.arguments = "STORE [FILE]";
    command.summary = "restore a store from a backup";
    command.help = restore_help;
    command.words_max = 1;
    command.add_options = [](boost::program_options::options_description& to) {
        to.add_options()("discard", boost::program_options::bool_switch());
    };
    command.run = &run_restore;
    return command;
}

} // namespace streamld::app
