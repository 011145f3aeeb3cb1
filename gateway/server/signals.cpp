#include "server/signals.hpp"

#include <csignal>
#include <cstdlib>
#include <string_view>
#include <unistd.h>

namespace streamld::app {

namespace {

/// Nothing was served yet, and a store bears an end at any moment.
void end_start(int /*signal*/) {
    constexpr std::string_view line = "streamld: stopped during startup\n";
    [[maybe_unused]] const auto written = ::write(STDERR_FILENO, line.data(), line.size());
    std::_Exit(EXIT_SUCCESS);
}

} // namespace

void handle_signals_of_start() {
    // A write to a peer that has left is an error value, not a signal.
    std::signal(SIGPIPE, SIG_IGN);
    std::signal(SIGHUP, SIG_IGN);
    for (const int signal : {SIGTERM, SIGINT})
        std::signal(signal, &end_start);
}

} // namespace streamld::app
