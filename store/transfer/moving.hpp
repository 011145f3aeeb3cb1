#pragma once
// Exports and imports on an open store. Programs use export_store() and import_store() of
// maintenance.hpp instead. The functions block, and throw store::error.

#include "store/job.hpp"

#include <cstdint>
#include <iosfwd>
#include <string>

namespace streamld::store {

class carrier;
class export_reader;

struct move_report {
    std::uint64_t streams = 0;
    std::uint64_t events = 0;
    std::uint64_t events_there_already = 0; // Of `events`; an import compares and skips them.
};

/// What an import does with the epochs of the streams.
enum class epoch_policy {
    renew, // The export may lack events that readers have received, so they get a gap.
    keep,  // For a planned move.
};

[[nodiscard]] move_report
export_streams(carrier& from, std::ostream& to, const std::string& prefix, const job_watch& watch);

/// After a failure, the target is consistent, and the same import resumes. Throws
/// errc::precondition if the target has different events in a stream of the same name.
[[nodiscard]] move_report
import_streams(export_reader& from, carrier& to, const job_watch& watch, epoch_policy epochs);

} // namespace streamld::store
