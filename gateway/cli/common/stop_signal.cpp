#include "cli/common/stop_signal.hpp"

#include <csignal>
#include <initializer_list>

namespace streamld::app {

namespace {

volatile std::sig_atomic_t has_stop_signal = 0;

void note_stop_signal(int /*signal*/) {
    has_stop_signal = 1;
}

bool is_ignored(int signal) {
    struct sigaction now {};

    return sigaction(signal, nullptr, &now) == 0 && now.sa_handler == SIG_IGN;
}

} // namespace

void catch_stop_signals() {
    struct sigaction action {};

    action.sa_handler = &note_stop_signal;
    action.sa_flags = static_cast<int>(SA_RESETHAND);
    for (const int signal : {SIGINT, SIGTERM, SIGHUP})
        if (signal != SIGHUP || !is_ignored(signal)) sigaction(signal, &action, nullptr);
}

bool is_stop_wanted() noexcept {
    return has_stop_signal != 0;
}

} // namespace streamld::app
