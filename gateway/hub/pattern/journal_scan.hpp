#pragma once
// Reads a pattern's range for a sink that examines the events itself, such as that of a chart. It
// reads the events stream by stream in long slices, and encodes nothing. While the sink works on
// one slice, the store reads the next one and the next page of the journal. Single thread.
//
// An entry can therefore be older than the events before it. That is safe only in a range, which
// always ends with a search for late gaps.

#include "hub/hub.hpp"
#include "hub/pattern/scan_plan.hpp"
#include "hub/reads/prefetch.hpp"

#include <memory>
#include <optional>

namespace streamld {

/// Its reads share its ownership, so the caller can drop it at any time.
class journal_scan : public std::enable_shared_from_this<journal_scan> {
public:
    struct page {
        store::verdict verdict = store::verdict::resolvable;
        journal_place scanned;
        scanned_page content; // Valid until the next call.
    };

    journal_scan(hub& owner, slice_request wanted);

    /// Throws store::error. The scan cannot continue after that.
    boost::asio::awaitable<page> read();

private:
    void start_plan();
    void start_slice();
    boost::asio::awaitable<scan_plan> read_plan();
    boost::asio::awaitable<scan_slice> read_events();
    [[nodiscard]] std::size_t reserve_events();
    void measure(const scan_slice& slice);
    [[nodiscard]] bool is_long() const noexcept;
    [[nodiscard]] page take_page();

    hub& hub_;
    history_allowance::share share_{hub_.allowance, history_use::pattern};
    slice_request wanted_; // `from` is the end of the newest plan.
    std::optional<scan_plan> plan_;
    prefetch<scan_plan> next_plan_;
    scan_slice slice_;
    std::size_t taken_ = 0; // Entries of slice_.
    std::size_t pages_taken_ = 0;
    prefetch<scan_slice> next_slice_;
    std::size_t entries_max_;        // For the next plan.
    std::size_t length_;             // Of the next slice, in sequence numbers.
    std::size_t overhead_bytes_ = 0; // For each event of the last slice, that of its streams.
};

} // namespace streamld
