#pragma once
// The rule that decides whether a read is complete (docs/reference/events.md). Every reader in the
// gateway and the library uses it, and tests/unit/hub/read_verdicts.cpp lists its results. It is a
// pure function of values, for any thread.

#include "store/cursor_verdict.hpp"

#include <cstdint>
#include <string_view>

namespace streamld::store {

/// Why a read that continues may lack something.
enum class omission : std::uint8_t {
    trimmed,
    compacted, // The read skips a compacted range, including its kept events.
    rows_lost,
    snapshot_trimmed,
    search_stopped,
    series_omitted, // A read of buckets has more series than its limit.
    untimed,        // A read of buckets has skipped events without a valid time.
    stale,
};

/// A set of reasons. It is empty if the read is complete.
class omissions {
public:
    void add_if(bool applies, omission reason) noexcept { bits_ |= applies ? bit(reason) : 0; }

    void add(const omissions& others) noexcept { bits_ |= others.bits_; }

    void remove(omission reason) noexcept { bits_ &= ~bit(reason); }

    [[nodiscard]] bool has(omission reason) const noexcept { return (bits_ & bit(reason)) != 0; }

    [[nodiscard]] bool empty() const noexcept { return bits_ == 0; }

private:
    static unsigned bit(omission reason) noexcept { return 1U << static_cast<unsigned>(reason); }

    unsigned bits_ = 0;
};

enum class reader_kind : std::uint8_t {
    log,           // Needs every event.
    table,         // Needs the newest event of each key, so it continues through compaction.
    partial_table, // A table reader that already knows that the table has lost rows.
};

struct reader_state {
    reader_kind kind = reader_kind::log;
    bool may_skip = false; // The start of a plain page or range, which skips trimmed events.
    offset_t position = 0;
    offset_t latest_through = 0;   // The end of a table's first phase.
    offset_t through = offset_max; // The end of a range.
    std::string_view epoch = {};   // Empty if any epoch will do.
    offset_t deleted_head = 0;     // Set while the reader has seen its stream only as deleted.
};

struct read_verdict {
    verdict gap = verdict::resolvable;
    omissions omitted = {}; // What the reader misses if it continues.

    [[nodiscard]] bool has_gap() const noexcept { return gap != verdict::resolvable; }
};

[[nodiscard]] read_verdict
judge_read(const reader_state& reader, const stream_bounds& bounds) noexcept;

} // namespace streamld::store
