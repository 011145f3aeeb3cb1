#pragma once
// Supplies the events of one stream to the delivery loop (subscription.hpp). Its cache is the
// stream's tail, and its cursor is a sequence number. Single thread.

#include "hub/reads/page_buffer.hpp"
#include "hub/stream/stream_start.hpp"
#include "hub/subscription.hpp"

namespace streamld {

class stream_subscription final : public subscription {
public:
    /// `start` must have no gap.
    stream_subscription(hub& owner, opening start, sink& output, transport by);
    ~stream_subscription() override;

    [[nodiscard]] bool is_pattern() const noexcept override { return false; }

    [[nodiscard]] bool is_abandoned() const noexcept override { return tail_->bounds.is_abandoned; }

    [[nodiscard]] const std::string& name() const noexcept override { return tail_->stream(); }

    [[nodiscard]] reader_place place() const override { return {name(), scanned()}; }

    [[nodiscard]] view_options view() const override;
    [[nodiscard]] std::int64_t lag() const override;

    [[nodiscard]] offset_t position() const noexcept { return cursor_.position(); }

    [[nodiscard]] range_place range_position() const noexcept override { return {position(), 0}; }

    void seek(range_place from, range_place stop) override {
        cursor_ = cursor(from.first, through());
        page_end_ = stop.first;
    }

    /// The position that skip_unmatched() would reach.
    [[nodiscard]] offset_t scanned() const noexcept;

    /// The end of a range. Compaction can move it; see cursor::extend_to_horizon().
    [[nodiscard]] offset_t through() const noexcept { return cursor_.through(); }

    /// The stream's bounds as far as this shard knows them.
    [[nodiscard]] store::stream_bounds bounds() const { return tail_->known_bounds(); }

private:
    [[nodiscard]] source_state poll() override;
    void send_cached() override;
    boost::asio::awaitable<std::optional<read_signal>> send_stored() override;
    void skip_unmatched() override;

    void wake_on_any_event() override { tail_->wake_on_any_event(); }

    [[nodiscard]] conflation_timer& timer() const noexcept override { return *tail_->timer; }

    [[nodiscard]] bool reads_stale_stream() const override { return hub_.stale.has(name()); }

    [[nodiscard]] read_signal signal_at_cursor(signal_kind kind) const override;
    boost::asio::awaitable<std::int64_t> read_head() override;
    [[nodiscard]] bool has_reached(std::int64_t head) const noexcept override;

    [[nodiscard]] next_item find_next() const noexcept;
    [[nodiscard]] bool is_page_complete() const noexcept;
    [[nodiscard]] store::reader_state reader() const noexcept;
    boost::asio::awaitable<bool> adopt_copy_epoch();
    void send_page(const frame_page& page);
    void send_frames(const block_ptr& block, std::size_t from);
    void skip_to(offset_t target);

    tail_ptr tail_;
    cursor cursor_;
    page_buffer<frame_page> buffer_;
    std::string key_;   // If it is not empty, only the events with this key match.
    std::string epoch_; // Empty until the stream exists.
    offset_t start_;
    offset_t page_end_ = store::offset_max;
    store::omissions reported_; // At the start of the read.
    bool is_page_filled_ = false;
    std::size_t events_scanned_ = 0; // In the store, whether or not they matched.
};

} // namespace streamld
