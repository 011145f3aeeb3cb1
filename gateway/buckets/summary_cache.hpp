#pragma once
// Keeps the summaries of segments for all shards. The events between two places of one epoch never
// change, so nothing has to invalidate a summary: each read checks it against the current bounds.
// A read that is scanning a segment can claim it, so that others wait for its summary. Any thread.

#include "buckets/bucket_summary.hpp"

#include <functional>
#include <list>
#include <map>
#include <memory>
#include <mutex>
#include <string>

namespace streamld {

using segment_ptr = std::shared_ptr<const segment_summary>;

class summary_cache {
public:
    class session;

    explicit summary_cache(std::size_t bytes_max) noexcept : bytes_max_(bytes_max) {}

    [[nodiscard]] std::size_t bytes() const;

    /// A larger summary would displace too many others.
    [[nodiscard]] std::size_t segment_bytes_max() const noexcept { return bytes_max_ / 32; }

private:
    struct chain;
    using chain_map = std::map<std::string, chain>;

    struct entry {
        chain_map::iterator owner;
        segment_ptr segment;
        std::size_t bytes = 0;
        std::uint64_t used_at = 0; // A value of clock_.
    };

    /// The segments of one key, by their starts. They can have holes, and rarely overlap.
    struct chain {
        std::map<range_place, std::list<entry>::iterator> segments;
        std::map<range_place, std::list<session*>> claims; // With the sessions that wait for each.
        std::size_t sessions = 0;
    };

    void erase(std::list<entry>::iterator unwanted) noexcept;
    void erase_if_unused(chain_map::iterator unused) noexcept;

    const std::size_t bytes_max_;
    mutable std::mutex mutex_; // Guards what follows, and the sessions' claims and waits.
    chain_map chains_;
    std::list<entry> entries_; // The least recently used first.
    std::size_t bytes_ = 0;
    std::uint64_t clock_ = 0;
};

/// One read's access to the segments of one key. Single thread.
class summary_cache::session {
public:
    /// `key` identifies the events and what is extracted from them. The session will not evict the
    /// segments of its range, so a range that exceeds the cache keeps its first part there. `wake`
    /// is called under the cache's lock, on any thread, when a wait ends.
    session(
        summary_cache& cache,
        std::string key,
        range_place from,
        range_place to,
        std::function<void()> wake
    );
    session(const session&) = delete;
    session& operator=(const session&) = delete;
    ~session();

    /// Returns the segment that starts at `place` or contains it, or null.
    [[nodiscard]] segment_ptr find(range_place place) const;

    /// Where a scan from `place` reaches a segment's start or end, or a claim. At most `end`.
    [[nodiscard]] range_place next_boundary(range_place place, range_place end) const;

    /// Returns false if another session has claimed the place. This one then waits for that claim.
    /// Otherwise, it claims the place if `wants_claim` is set. In all cases, its earlier claim
    /// ends.
    [[nodiscard]] bool begin_scan(range_place place, bool wants_claim);

    [[nodiscard]] bool is_waiting() const;

    /// Ends the claim or the wait, if there is one.
    void release();

    /// Adds the segment if there is room. It replaces one with the same start only if that has a
    /// wider step, or is `replaced`.
    void store(const segment_ptr& segment, const segment_ptr& replaced = nullptr);

    void erase(const segment_ptr& segment);

private:
    void release_locked() noexcept;

    summary_cache& cache_;
    chain_map::iterator chain_;
    const std::function<void()> wake_;
    std::uint64_t opened_at_;
    std::optional<range_place> claimed_;
    std::optional<range_place> awaited_;
};

} // namespace streamld
