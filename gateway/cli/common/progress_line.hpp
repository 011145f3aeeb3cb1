#pragma once
// Shows how far a job is, on a terminal: one line that is written anew, and gone when the job is
// done. Elsewhere it writes nothing. Ctrl-C stops the job in order, a second one at once.

#include "store/job.hpp"

#include <chrono>
#include <cstdint>
#include <string>
#include <string_view>

namespace streamld::app {

enum class progress_unit { bytes, events, rows };

/// How long a job has been doing what it counts. What comes first, such as the database's own
/// check, would make the rate too low; and a job of several parts counts each from 0.
class counting_time {
public:
    using clock = std::chrono::steady_clock;

    std::chrono::duration<double> until(clock::time_point now, std::uint64_t done);

private:
    clock::time_point begun_{};
    std::uint64_t done_ = 0;
};

class progress_line {
public:
    /// `doing`: such as "copying".
    progress_line(std::string_view doing, progress_unit unit);
    progress_line(const progress_line&) = delete;
    progress_line& operator=(const progress_line&) = delete;
    ~progress_line();

    /// For the job's options; not longer than this object.
    [[nodiscard]] store::job_watch watch();

private:
    using clock = std::chrono::steady_clock;

    void show(const store::job_progress& now, std::chrono::duration<double> since);

    std::string doing_;
    progress_unit unit_;
    bool is_terminal_;
    counting_time counting_;
    clock::time_point shown_{};
};

/// "48.2 MB": three digits, in powers of 1000.
[[nodiscard]] std::string readable_bytes(double bytes);

/// What stands on the line: part, amount, rate and time left, as far as they are known.
[[nodiscard]] std::string progress_text(
    progress_unit unit, const store::job_progress& now, std::chrono::duration<double> since
);

} // namespace streamld::app
