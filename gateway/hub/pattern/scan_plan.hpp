#pragma once
// One page of the journal for a journal_scan, in a compact form. It divides the page into slices,
// plans one read for each stream of a slice, and puts the events back into the journal's order. A
// value.

#include "hub/common/scanned_page.hpp"
#include "hub/pattern/journal_slice.hpp"

namespace streamld {

struct scan_slice {
    store::verdict verdict = store::verdict::resolvable;
    journal_place scanned;
    std::vector<scanned_stream> streams = {};
    std::vector<scanned_entry> entries = {}; // None is longer than a page.
    bool is_outdated = false;
    bool is_short = false; // A limit of the reads has ended it early.
};

class scan_plan {
public:
    /// The arguments are the results of read_entries(). Ends and deletions have no samples, and are
    /// omitted.
    scan_plan(const journal_slice& state, std::vector<store::journal_entry> entries);

    [[nodiscard]] bool is_finished() const noexcept { return next_ == entries_.size(); }

    /// The journal's page ends here.
    [[nodiscard]] const journal_place& end() const noexcept { return end_; }

    [[nodiscard]] std::size_t stream_count() const noexcept { return streams_.size(); }

    /// Returns the reads for the next `length` sequence numbers. `model` supplies their key, and
    /// the limits for all of them together.
    [[nodiscard]] std::vector<store::read_request>
    plan_reads(std::size_t length, const store::read_request& model);

    /// Takes the pages of those reads. The slice ends before the first event that was not read, and
    /// the next one begins there.
    [[nodiscard]] scan_slice join(std::vector<store::event_page> pages, const hub_limits& limits);

private:
    static constexpr std::size_t no_read = std::numeric_limits<std::size_t>::max();

    struct stream {
        std::string name;
        std::string epoch;
        std::size_t read = no_read; // The index of its read in the current slice.
        std::size_t taken = 0;      // The events of that read that the slice has.
    };

    struct entry {
        std::int64_t position = 0;
        store::offset_t after = 0;
        store::offset_t through = 0;
        std::size_t stream = 0;
    };

    store::verdict verdict_;
    journal_place end_;
    std::vector<stream> streams_;
    std::vector<entry> entries_;
    std::size_t next_ = 0;    // The first entry of the current slice.
    std::size_t planned_ = 0; // The first entry after it.
};

} // namespace streamld
