#pragma once
// What a read tells its client about its completeness (docs/reference/events.md). Every transport
// encodes it with these functions. These are values, for any thread.

#include "base/json_string.hpp"
#include "store/common/read_verdict.hpp"

#include <chrono>
#include <optional>
#include <string>

namespace streamld {

using store::omission;

/// The rest of a backward search for the last matching events.
struct search_cursor {
    store::offset_t count = 0;                   // How many events it has yet to find.
    store::offset_t through = store::offset_max; // A sequence number, or a pattern's journal entry.
    // The search also stops at this time, after at least one step.
    std::chrono::steady_clock::time_point stop_at = std::chrono::steady_clock::time_point::max();
    store::offset_t stop_after = 0; // It examines nothing up to this number.
    // The journal entries in a pattern's next step. The steps grow, also from one slice to the
    // next.
    std::int64_t step_entries = 1;

    /// The value of the `search` parameter.
    [[nodiscard]] std::string text() const;
};

struct read_notice : store::omissions {
    std::optional<search_cursor> search;

    void stop_search(search_cursor rest) noexcept {
        add_if(true, omission::search_stopped);
        search = rest;
    }

    /// The names of the reasons, with `separator` between them.
    [[nodiscard]] std::string join(std::string_view separator) const;

    /// Adds `incomplete`, `search` and `snapshotTrimmed`, where they apply.
    void add_fields(json_object& object) const;
};

} // namespace streamld
