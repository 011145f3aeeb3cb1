#pragma once
// What a part of the journal has contained, before any filter was applied. A reader that keeps a
// result for that part can tell from this whether events have been removed since. Values.

#include "store/event.hpp"

#include <limits>
#include <map>
#include <string>
#include <vector>

namespace streamld {

struct journal_source {
    std::string epoch;
    store::offset_t after = 0; // The part has the stream's events that follow this one.
};

using journal_sources = std::map<std::string, journal_source>; // By stream.

/// An entry whose first events had already been trimmed.
struct journal_loss {
    std::int64_t position = 0;
    std::string stream;
    store::offset_t after = 0;
    std::int64_t next_event_ms = std::numeric_limits<std::int64_t>::max(); // Within the entry.
};

struct journal_coverage {
    journal_sources sources = {};
    std::vector<journal_loss> losses = {};
    std::size_t events = 0;    // As many were read.
    bool is_outdated = false;  // Whole entries were removed during the read.
    bool is_continued = false; // The next part has already been read with this one.
};

} // namespace streamld
