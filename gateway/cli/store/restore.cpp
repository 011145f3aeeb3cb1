#include "cli/common/progress_line.hpp"
#include "cli/store/command.hpp"
#include "store/maintenance.hpp"

#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view restore_help =
    "usage: streamld restore STORE BACKUP [options]\n"
    "       streamld restore STORE\n"
    "\n"
    "Replaces a SQLite store with a backup in one atomic step, even while gateways are running.\n"
    "Events that were published after the backup are removed from the store. Their sequence\n"
    "numbers will be reused, so every stream gets a new epoch and subscribers receive a gap.\n"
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

int put_back(const invocation& call) {
    store::restore_report report;
    {
        progress_line line("restoring", progress_unit::bytes);
        store::restore_options options;
        options.may_discard = call.has("discard");
        options.watch = line.watch();
        report = store::restore(call.text("store"), call.operands.front(), std::move(options));
    }
    std::cout << counted(report.streams, "stream") << " restored\n";
    if (!report.kept.empty())
        std::cout << "The previous store was saved as " << report.kept
                  << "; delete it when you no longer need it\n";
    return exit_done;
}

int run_restore(const invocation& call) {
    if (!call.operands.empty()) return put_back(call);
    const auto streams = store::renew_epochs(call.text("store"));
    std::cout << counted(streams, "stream")
              << " got a new epoch, so that subscribers detect the restore\n";
    return exit_done;
}

} // namespace

command restore_command() {
    return with_store({
        .name = "restore",
        .synopsis = "STORE [FILE]",
        .summary = "restore a store from a backup",
        .help = std::string(restore_help),
        .flags = {"discard"},
        .operands_max = 1,
        .run = &run_restore,
    });
}

} // namespace streamld::app
