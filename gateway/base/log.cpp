#include "base/log.hpp"

#include "base/line_writer.hpp"
#include "base/log_line.hpp"
#include "base/printable.hpp"

#include <array>
#include <atomic>
#include <chrono>
#include <csignal>
#include <cstdlib>
#include <ctime>
#include <sys/stat.h>
#include <unistd.h>

namespace streamld::log {

namespace {

constexpr std::size_t room_for_lines = std::size_t{1} << 20;

std::atomic<level> least_level{level::info};
std::atomic<format> chosen_format{format::text};

/// Is it the journal's socket? systemd names that by device and inode, since standard error may be
/// something else by now.
bool is_read_by_journal(int descriptor) {
    const char* const named = std::getenv("JOURNAL_STREAM");
    struct stat file;
    if (named == nullptr || ::fstat(descriptor, &file) != 0) return false;
    return named == std::to_string(file.st_dev) + ':' + std::to_string(file.st_ino);
}

std::string with_priority(level severity, const std::string& line) {
    static const bool has_priority = is_read_by_journal(STDERR_FILENO);
    return has_priority ? std::string{journal_priority(severity)} + line : line;
}

std::string finished_line(const entry& told) {
    const format form = chosen_format.load(std::memory_order_relaxed);
    return with_priority(told.severity, line_of(told, form));
}

std::string loss_line(std::uint64_t lines) {
    const std::string message =
        std::to_string(lines) + " log lines lost because standard error did not accept more output";
    return finished_line(
        {std::chrono::system_clock::now(), level::warning, "log", message, {{"lines", lines}}}
    );
}

/// Never destroyed: its thread may hang in a write when the program ends.
line_writer& standard_error() {
    static line_writer& only = []() -> line_writer& {
        auto* const made = new line_writer{STDERR_FILENO, room_for_lines, loss_line};
        // A normal end waits for the last lines, but not for a reader that hangs.
        std::atexit([] { standard_error().flush(std::chrono::seconds{1}); });
        return *made;
    }();
    return only;
}

using signal_action = struct sigaction;

constexpr std::array crashes{SIGABRT, SIGSEGV, SIGBUS, SIGFPE, SIGILL};
std::array<signal_action, NSIG> action_before; // By the number of the signal.
std::atomic<const line_writer*> written_at_crash{nullptr};

/// A signal's handler, so it does nothing but wait. Then the signal goes its old way, to a core
/// dump or a sanitizer's report.
void wait_for_lines(int signal) {
    constexpr timespec moment{0, 5'000'000};
    constexpr int moments_max = 100;
    for (int i = 0; i < moments_max && !written_at_crash.load()->is_idle(); ++i)
        ::nanosleep(&moment, nullptr);
    ::sigaction(signal, &action_before[static_cast<std::size_t>(signal)], nullptr);
    ::raise(signal);
}

} // namespace

void set_level(level least) noexcept {
    least_level.store(least, std::memory_order_relaxed);
}

void set_format(format form) noexcept {
    chosen_format.store(form, std::memory_order_relaxed);
}

bool is_wanted(level severity) noexcept {
    return severity >= least_level.load(std::memory_order_relaxed);
}

void write(
    level severity,
    std::string_view area,
    std::string_view message,
    std::initializer_list<field> fields
) noexcept {
    if (!is_wanted(severity)) return;
    try {
        const auto now = std::chrono::system_clock::now();
        standard_error().push(finished_line({now, severity, area, message, fields}));
    } catch (...) {
        // Out of memory: a log line is not worth an ending.
    }
}

void write_last_words(const std::string& reason) noexcept {
    if (chosen_format.load(std::memory_order_relaxed) == format::json)
        return write(level::error, "app", reason);
    try {
        const std::string line = "streamld: " + printable(reason, layout_characters) + "\n";
        standard_error().push(with_priority(level::error, line));
    } catch (...) {
        // As above.
    }
}

std::uint64_t lines_lost() {
    return standard_error().lines_lost();
}

void outlive_crashes() {
    written_at_crash = &standard_error();
    signal_action waiting{};
    waiting.sa_handler = wait_for_lines;
    for (const int signal : crashes)
        ::sigaction(signal, &waiting, &action_before[static_cast<std::size_t>(signal)]);
}

} // namespace streamld::log
