#pragma once
// Speeds up sequential reads of history. If a reader asks for its next page at once, the shard
// reads several pages in one call, and starts the next call before they are used up. Those pages
// count in the shard's history_allowance, and are dropped if their reader pauses. A slow reader
// therefore holds no more than its own page. The hub owns it. Single thread.

#include "hub/reads/history_allowance.hpp"
#include "hub/reads/prefetch.hpp"

#include <list>
#include <memory>
#include <span>

namespace streamld {

/// A part of a store::event_page that is a complete page itself.
struct history_page {
    std::shared_ptr<const store::event_page> source; // Has the bounds, and owns the events.
    std::span<const store::event_view> events;
    store::offset_t scanned = 0;
};

[[nodiscard]] history_page whole_page(store::event_page read);

class read_ahead {
public:
    read_ahead(read_queue& queue, history_allowance& allowance, const hub_limits& limits) noexcept
        : queue_(queue), allowance_(allowance), page_bytes_(limits.page_bytes_max * 3 / 2) {}

    /// The request must have no offsets, and must not include kept events. The store may have been
    /// read shortly before the call. Throws store::error.
    boost::asio::awaitable<history_page> read(store::read_request request);

    /// Drops the pages of the readers that have paused.
    void expire() noexcept;

    /// Drops all pages. Call this when an epoch has ended.
    void clear() noexcept;

private:
    /// A reader that may continue.
    struct scan {
        std::string stream;
        std::string key;
        history_page unread; // Its events follow `position`.
        store::offset_t position = 0;
        std::chrono::steady_clock::time_point served_at = {};
        std::size_t pages = 1; // In the last call.
        std::size_t pages_max = 0;
        prefetch<store::event_page> next = {};
        // Set while it reads ahead. A call also counts after its reader has left.
        std::shared_ptr<history_allowance::share> share = {};
    };

    void reserve(scan& reader);
    boost::asio::awaitable<void> refill(scan& reader, store::read_request request);
    void start_fetch(scan& reader, store::read_request request);

    read_queue& queue_;
    history_allowance& allowance_;
    std::size_t page_bytes_; // With the views of its events.
    std::list<scan> scans_;  // In the order of their last pages.
    std::uint64_t generation_ = 0;
};

} // namespace streamld
