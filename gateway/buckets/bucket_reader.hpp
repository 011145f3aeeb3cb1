#pragma once
// Computes the buckets of a range, segment by segment. It merges a segment's cached summary if that
// gives the same result as its events, and otherwise lets the range's subscription deliver them.
// The subscription still detects gaps, and ends the read if the client leaves. Single thread.

#include "base/time_slice.hpp"
#include "base/watchdog.hpp"
#include "buckets/bucket_sink.hpp"
#include "buckets/scan_scheduler.hpp"
#include "buckets/summary_cache.hpp"
#include "hub/subscription.hpp"

namespace streamld {

class bucket_reader {
public:
    /// All of these must outlive the reader.
    struct services {
        hub& owner;
        watchdog& timers;
        summary_cache& cache;
        scan_scheduler::ticket& turn;
        std::function<void()> reserve_memory; // Called after each step. It can throw.
    };

    /// See bucket_summary::merge() for `assumed_step_max_ms`.
    bucket_reader(
        services shard,
        bucket_range range,
        const sample_selection& selection,
        std::int64_t assumed_step_max_ms,
        bucket_result& result
    );

    [[nodiscard]] sink& output() noexcept { return sink_; }

    /// `source` must deliver the range to output(). If the read finishes, it still has its turn.
    boost::asio::awaitable<ending> run(subscription& source);

private:
    using clock = std::chrono::steady_clock;
    using outcome = boost::asio::awaitable<std::optional<ending>>;

    outcome take_step();
    outcome scan_segment(bool records);
    outcome deliver_page(range_place stop);
    outcome wait_until(std::function<bool()> is_over);
    boost::asio::awaitable<bool> are_unchanged(const journal_sources& sources);
    void note_scan(clock::time_point read_began_at, clock::time_point scanned_at);
    void report_losses(const segment_summary& segment);
    boost::asio::awaitable<void> coarsen_stored();
    [[nodiscard]] double remaining_work() const noexcept;

    services shard_;
    const bucket_range range_;
    const std::int64_t assumed_step_max_ms_;
    bucket_result& result_;
    bucket_sink sink_;
    // Points to the subscription while it runs. A wake-up from another thread can come later.
    std::shared_ptr<subscription*> source_ = std::make_shared<subscription*>();
    summary_cache::session cached_;
    time_slice slice_;
    range_place position_;
    int scanned_segments_ = 0;
    bool is_in_long_scan_ = false; // The last step has scanned a whole segment.
    std::vector<std::weak_ptr<const segment_summary>> stored_;
    std::map<std::string, store::stream_bounds> bounds_; // Of the streams of a pattern.
    const clock::time_point began_at_ = clock::now();
    clock::time_point bounds_since_ = began_at_;
    std::optional<clock::time_point> newer_read_; // It has scanned a passed segment since then.
};

} // namespace streamld
