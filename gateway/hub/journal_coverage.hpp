#pragma once
// What a part of the journal has contained, before any filter was applied. A reader that keeps a
// result for that part can tell from this whether events have been removed since. Values.

#include "store/event.hpp"

#include <map>
#include <string>

namespace streamld {

struct journal_source {
    std::string epoch;
    store::offset_t after = 0; // The part has the stream's events that follow this one.
};

using journal_sources = std::map<std::string, journal_source>; // By stream.

struct journal_coverage {
    journal_sources sources;
    std::size_t events = 0;  // As many were read.
    bool has_losses = false; // Some events of the sources had already been removed.
};

} // namespace streamld
