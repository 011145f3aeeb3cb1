#pragma once
// The progress of a long job, such as a migration.

#include <cstdint>
#include <functional>

namespace streamld::store {

/// How far a job is, in the unit that it names; `total` is 0 while that is not known.
struct job_progress {
    std::uint64_t done = 0;
    std::uint64_t total = 0;
};

/// Called on the job's own thread, mostly many times a second. False stops the job, which then
/// throws errc::closed. May be empty.
using job_watch = std::function<bool(const job_progress&)>;

/// Tells the watch, and throws errc::closed where it says stop.
void report(const job_watch& watch, const job_progress& now);

} // namespace streamld::store
