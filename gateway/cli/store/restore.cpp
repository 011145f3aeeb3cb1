#include "cli/common/progress_line.hpp"
#include "cli/store/command.hpp"
#include "store/open/maintenance.hpp"

#include <iostream>

namespace streamld::app {

namespace {

constexpr std::string_view restore_help =
    "usage: streamld restore STORE BACKUP [options]\n"
    "       streamld restore STORE [--keep-epochs]\n"
    "\n"
    "Replaces a SQLite store with a backup in one atomic step, even while gateways are running.\n"
    "Events that were published after the backup are removed from the store. Their sequence\n"
    "numbers will be reused, so every stream gets a new epoch and subscribers receive a gap.\n"
    "The command keeps a copy of the replaced store and prints its file name.\n"
    "\n"
    "Without BACKUP, the command only gives every stream a new epoch. A gateway does that itself\n"
    "after cp or pg_restore, but cannot detect that a snapshot of the disk was restored.\n"
    "\n"
    "arguments:\n"
    "  STORE   sqlite:PATH or postgres://USER@HOST/DB; can also be given as --store STORE\n"
    "  BACKUP  a file created by `streamld backup`\n"
    "\n"
    "examples:\n"
    "  streamld restore sqlite:/var/lib/streamld/streamld.db copy.db\n"
    "\n"
    "options:\n"
    "  --discard      do not keep a copy of the replaced store\n"
    "  --keep-epochs  declare that STORE is a complete copy of a stopped store, so that the next\n"
    "                 gateway keeps its epochs and subscribers resume without a gap\n";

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
    if (call.has("keep-epochs")) {
        if (!call.operands.empty())
            throw usage_error("--keep-epochs cannot be used with a backup, which can lack events");
        store::keep_epochs(call.text("store"));
        std::cout << "The next gateway will keep the epochs of this store\n";
        return exit_done;
    }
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
        .flags = {"discard", "keep-epochs"},
        .operands_max = 1,
        .run = &run_restore,
    });
}

} // namespace streamld::app
