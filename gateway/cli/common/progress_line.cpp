#include "cli/common/progress_line.hpp"

#include "cli/common/standard_streams.hpp"
#include "cli/common/stop_signal.hpp"

#include <algorithm>
#include <array>
#include <cmath>
#include <cstdio>
#include <iostream>
#include <sstream>
#include <unistd.h>

namespace streamld::app {

namespace {

constexpr std::chrono::milliseconds between_lines{100};
constexpr std::chrono::seconds before_estimate{1}; // A rate means something after this.
constexpr std::string_view clear_line = "\r\x1b[K";

std::string amount(progress_unit unit, double number) {
    if (unit == progress_unit::bytes) return readable_bytes(number);
    std::ostringstream out;
    out << static_cast<std::uint64_t>(number)
        << (unit == progress_unit::rows ? " rows" : " events");
    return out.str();
}

std::string readable_time(double seconds) {
    const auto all = static_cast<std::int64_t>(std::ceil(seconds));
    std::ostringstream out;
    if (all >= 3600) out << all / 3600 << " h ";
    if (all >= 60) out << all / 60 % 60 << " min";
    if (all < 60) out << all << " s";
    return out.str();
}

std::string bar(double part) {
    constexpr int columns = 20;
    const int full = static_cast<int>(part * columns);
    return "[" + std::string(static_cast<std::size_t>(full), '#') +
           std::string(static_cast<std::size_t>(columns - full), ' ') + "] ";
}

} // namespace

std::string readable_bytes(double bytes) {
    constexpr std::array units{"bytes", "kB", "MB", "GB", "TB", "PB"};
    std::size_t unit = 0;
    for (; bytes >= 1000 && unit + 1 < units.size(); ++unit)
        bytes /= 1000;
    std::ostringstream out;
    out.precision(bytes < 10 && unit > 0 ? 1 : 0);
    out << std::fixed << bytes << " " << units[unit];
    return out.str();
}

std::string progress_text(
    progress_unit unit, const store::job_progress& now, std::chrono::duration<double> since
) {
    const auto done = static_cast<double>(now.done);
    const auto total = static_cast<double>(now.total);
    std::string text;
    if (now.total > 0) {
        const double part = std::min(done / total, 1.0);
        text = bar(part) + std::to_string(static_cast<int>(part * 100)) + " % of " +
               amount(unit, total);
    } else if (now.done > 0) {
        text = amount(unit, done);
    }
    if (since < before_estimate || now.done == 0) return text;
    const double rate = done / since.count();
    text += ", " + amount(unit, rate) + "/s";
    if (now.total > now.done) text += ", " + readable_time((total - done) / rate) + " left";
    return text;
}

std::chrono::duration<double> counting_time::until(clock::time_point now, std::uint64_t done) {
    if (done_ == 0 || done < done_) begun_ = now;
    done_ = done;
    return now - begun_;
}

progress_line::progress_line(std::string_view doing, progress_unit unit)
    : doing_(doing), unit_(unit), is_terminal_(::isatty(STDERR_FILENO) == 1) {
    catch_stop_signals();
}

progress_line::~progress_line() {
    if (shown_ == clock::time_point{}) return;
    write_unescaped(standard_stream::error, clear_line);
    std::cerr.flush();
}

store::job_watch progress_line::watch() {
    return [this](const store::job_progress& now) {
        const auto since = counting_.until(clock::now(), now.done);
        if (is_terminal_ && clock::now() - shown_ >= between_lines) show(now, since);
        return !is_stop_wanted();
    };
}

void progress_line::show(const store::job_progress& now, std::chrono::duration<double> since) {
    shown_ = clock::now();
    write_unescaped(standard_stream::error, clear_line);
    std::cerr << doing_ << " " << progress_text(unit_, now, since) << std::flush;
}

} // namespace streamld::app
