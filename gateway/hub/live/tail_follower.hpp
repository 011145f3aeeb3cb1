#pragma once
// Keeps one shard's tails up to date. It receives commits and notifications from the fanout, and
// reads the missing events from the store. The hub owns it. Single thread.

#include "hub/common/pause_list.hpp"
#include "hub/live/tail_registry.hpp"
#include "hub/reads/shared_reads.hpp"
#include "store/backend/observer.hpp"

#include <set>

namespace streamld {

/// The request for a reader's next page. `round_end` is for a conflated reader.
[[nodiscard]] page_request
next_page(const stream_tail& tail, const cursor& reader, std::string key, offset_t round_end = 0);

class tail_follower {
public:
    tail_follower(
        shared_reads& reads,
        const tail_registry& tails,
        const frame_cache& cache,
        row_numbers& rows,
        pause_list& pauses
    ) noexcept
        : reads_(reads), tails_(tails), cache_(cache), rows_(rows), pauses_(pauses) {}

    void on_commit(const block_ptr& block);
    void on_notification(const store::store_observer::grown_stream& grown);
    void on_lost_notifications();
    void on_trim(const std::string& stream, offset_t horizon);
    void on_restore();

    /// Records bounds that were read from the store. Returns false if the tail is then invalid.
    bool update_bounds(stream_tail& tail, const store::stream_bounds& bounds);

    /// Reads a page, and caches it for later readers if it adjoins the tail. Throws store::error.
    boost::asio::awaitable<page_ptr> catch_up(stream_tail& tail, page_request wanted);

private:
    /// All views of a stream have the same input, and therefore share their reads.
    struct tail_input {
        std::string stream;
        wire_format format;
        friend auto operator<=>(const tail_input&, const tail_input&) = default;
    };

    struct lagging_tail;
    struct view_input;

    [[nodiscard]] bool check_epoch(const stream_tail& tail, std::string_view epoch);
    void invalidate(const std::string& stream);
    void request_read(stream_tail& tail, offset_t head, bool is_closed = false);
    void add_block(stream_tail& tail, const block_ptr& block, filter_batch* events);
    bool add_page(stream_tail& tail, const store::event_page& page, view_input& for_views);
    [[nodiscard]] std::vector<lagging_tail> lagging_tails(const tail_input& input) const;
    boost::asio::awaitable<void> follow(tail_input input);
    boost::asio::awaitable<void> read_pages(tail_input input, std::vector<lagging_tail> lagging);
    void advance_tail(const lagging_tail& lagging, const frame_page& page, filter_batch* events);

    shared_reads& reads_;
    const tail_registry& tails_;
    const frame_cache& cache_;
    row_numbers& rows_;
    pause_list& pauses_;
    std::set<tail_input> running_;
};

} // namespace streamld
