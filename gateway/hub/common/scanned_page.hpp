#pragma once
// Consecutive entries of the journal with their events, before any filter was applied. A sink gets
// these for a pattern in framing::scanned. They are valid only during that call.

#include "store/requests.hpp"

#include <span>
#include <string>

namespace streamld {

struct scanned_stream {
    std::string name;
    store::event_page page; // It was read after the entries, so some events may be gone.
    std::uint64_t mark = 0; // For the sink, which would otherwise look up the name for each entry.
};

/// An entry that names events, or a part of one.
struct scanned_entry {
    std::int64_t position = 0;
    store::offset_t after = 0;
    store::offset_t through = 0; // The end of the whole entry.
    scanned_stream* stream = nullptr;
    std::span<const store::event_view> events;
};

struct scanned_page {
    std::span<const scanned_entry> entries;
    bool is_outdated = false;  // A deletion or restore during the read has removed entries.
    bool is_continued = false; // The next page has already been read with this one.
};

} // namespace streamld
