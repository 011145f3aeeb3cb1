#pragma once
// The delivery loop for one stream. Replay and live delivery are the same loop: it sends from the
// stream's tail, and reads the store whenever the cursor is behind the tail. Single thread.

#include "hub/subscription.hpp"

namespace streamld {

struct subscription_options {
    offset_t through = store::offset_max; // Ends (finished) once everything up to here was given.
    // A range, not a subscription: it begins at the oldest event that is left. From there on it
    // skips none either.
    bool is_read = false;
    // Ends (finished) at the head once something was given: a page, which has each commit whole.
    bool is_page = false;
    transport by = transport::websocket;
    std::string key; // Empty: every event.
    // Another epoch of the stream is a gap. Empty: the one that the opening found.
    std::string epoch;
};

class stream_subscription final : public subscription {
public:
    /// `found` must have no gap.
    stream_subscription(hub& owner, opening found, stream_sink& to, subscription_options options);
    ~stream_subscription() override;

    bool report_position() override;

    [[nodiscard]] bool is_pattern() const noexcept override { return false; }

    [[nodiscard]] const std::string& name() const noexcept override { return tail_->stream(); }

    [[nodiscard]] view_options view() const override;

    [[nodiscard]] reader_place place() const override { return {name(), unmatched_through()}; }

    [[nodiscard]] std::int64_t lag() const override;

    [[nodiscard]] offset_t position() const noexcept { return cursor_.position(); }

    /// The end of a range. Compaction can move it; see cursor::extend_to_horizon().
    [[nodiscard]] offset_t through() const noexcept { return cursor_.through(); }

    /// What this stream's log was known to hold at the last look.
    [[nodiscard]] store::stream_bounds bounds() const;

private:
    boost::asio::awaitable<std::optional<ending>> deliver() override;
    [[nodiscard]] step send_cached() override;
    [[nodiscard]] bool reads_stale_stream() const override;
    boost::asio::awaitable<std::int64_t> read_head() override;
    [[nodiscard]] bool has_reached(std::int64_t head) const noexcept override;
    void report_staleness(bool is_stale) override;
    [[nodiscard]] bool is_whole_page() const noexcept;
    [[nodiscard]] ending why_over() const noexcept;
    ending tell_end();
    boost::asio::awaitable<std::optional<ending>> take_page();
    boost::asio::awaitable<std::optional<ending>> wait_out(store::errc fault);
    void move_to(tail_lease successor);
    [[nodiscard]] step next_step() const noexcept;
    [[nodiscard]] step next_conflated_step();
    [[nodiscard]] step next_page_step() const noexcept;
    [[nodiscard]] offset_t unmatched_through() const noexcept;
    void skip_unmatched();
    void send_from_tail();
    void give_page(const frame_page& page);
    void give(const block_ptr& block, std::size_t from);
    [[nodiscard]] std::optional<store::verdict> lost_in(const frame_page& page) const;
    ending tell_gap(store::verdict why, const store::stream_bounds& bounds);

    tail_lease tail_;
    stream_sink& sink_;
    subscription_options options_;
    cursor cursor_;
    offset_t began_at_;
    std::unique_ptr<conflation_round> round_;  // Only for a conflated view.
    std::optional<std::uint32_t> events_read_; // Only for open_request::page.

    outage outage_;
};

} // namespace streamld
