#pragma once
// A stretch of the journal together with the events that it names.

#include "hub/common/hub_limits.hpp"
#include "hub/pattern/journal_position.hpp"
#include "hub/views/view.hpp"
#include "store/backend/log_reader.hpp"
#include "store/common/read_verdict.hpp"
#include "store/errors.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <span>
#include <string>
#include <string_view>
#include <vector>

namespace streamld {

struct journal_slice {
    struct piece {
        store::journal_entry entry; // Its `after` is behind what the reader has of it.
        // Read later than the entry, so events may be gone. Other pieces of the stream can share
        // it.
        std::shared_ptr<const store::event_page> page = {}; // Null if nothing was read.
        std::span<const store::event_view> events = {};     // Those of the entry.
        bool is_table_load = false;                         // See filter_batch.
        bool is_unread = false; // The journal_follower has not read its events.

        /// A piece with all events of `read`.
        [[nodiscard]] static piece of(store::journal_entry entry, store::event_page read);

        /// The verdict for a reader that needs the entry's events, or a table's rows after them.
        [[nodiscard]] store::read_verdict
        judge(store::reader_kind kind = store::reader_kind::log) const noexcept {
            if (!page) return {};
            const auto latest_through = kind == store::reader_kind::log ? 0 : page->bounds.head;
            return store::judge_read({kind, false, entry.after, latest_through}, page->bounds);
        }
    };

    store::verdict verdict = store::verdict::resolvable; // Of the requested position.
    std::string epoch;
    std::int64_t head = 0;
    store::journal_origins origins;
    journal_place scanned; // All that is wanted up to here is in the pieces.
    std::vector<piece> pieces;
    // A deletion or restore during the read has removed some of its events.
    bool is_outdated = false;
    // Events that read_entries() has received for read_pieces(); see store::journal_page.
    std::map<std::int64_t, store::event_page> prefetched;
    std::size_t reads = 0;     // The number of the pieces' pages.
    bool is_continued = false; // It is a part of a longer slice, and not the last one.

    [[nodiscard]] std::size_t mean_event_bytes() const noexcept;
};

/// What the event counts toward the size of a page.
[[nodiscard]] inline std::size_t stored_bytes(const store::event_view& event) noexcept {
    return event.payload.size() + event.key.size();
}

using stream_predicate = std::function<bool(std::string_view stream)>;

struct slice_request {
    journal_position from;
    std::string prefix; // Of all wanted streams.
    std::string key;    // If not empty, only events with this key are read.
    stream_predicate is_wanted;
    std::int64_t through = store::offset_max; // The last entry to read.
    const view_options* view = nullptr;       // A table slice may omit the rows that it excludes.
    std::vector<std::string> granted = {"*"}; // Patterns that cover all wanted streams.
    bool prefetches = false;     // Only for a reader that wants whole entries near the head.
    std::size_t event_bytes = 0; // The expected mean, or 0.
};

/// As many as will probably fit its bytes. If they do not, read_pieces() may have to read twice.
[[nodiscard]] std::size_t
events_per_page(const hub_limits& limits, std::size_t event_bytes) noexcept;

/// The same for the journal entries of a slice. With a key, most of them may have no match.
[[nodiscard]] std::size_t
events_per_page(const hub_limits& limits, const slice_request& wanted) noexcept;

/// Can a journal with this epoch and head serve the position? Never `trimmed`.
[[nodiscard]] store::verdict
judge_position(const journal_position& position, const std::string& epoch, std::int64_t head);

/// About one page of `limits`; no pieces where the position cannot be served. `log` outlives
/// the call. Throws store::error.
boost::asio::awaitable<journal_slice>
read_slice(store::log_reader& log, hub_limits limits, slice_request wanted);

/// The first step of read_slice(): returns the wanted entries of one page of the journal, and fills
/// in all of `slice` except its pieces.
boost::asio::awaitable<std::vector<store::journal_entry>> read_entries(
    store::log_reader& log,
    const hub_limits& limits,
    const slice_request& wanted,
    journal_slice& slice
);

/// Limits the total time of a search that consists of many reads.
class search_timer {
public:
    explicit search_timer(const hub_limits& limits) : end_(read_deadline(limits)) {}

    [[nodiscard]] bool has_expired() const { return std::chrono::steady_clock::now() >= end_; }

    /// Throws errc::busy if the time is up. Call it before each read.
    void check() const {
        if (has_expired()) throw store::error(store::errc::busy, "the search took too long");
    }

private:
    store::deadline_t end_;
};

} // namespace streamld
