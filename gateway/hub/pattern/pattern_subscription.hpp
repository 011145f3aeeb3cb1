#pragma once
// Supplies the items of all streams of a pattern to the delivery loop (subscription.hpp). Its cache
// is the pattern's feed, and its cursor is one position in the journal. Single thread.

#include "hub/pattern/pattern_cursor.hpp"
#include "hub/pattern/pattern_feeds.hpp"
#include "hub/reads/page_buffer.hpp"
#include "hub/subscription.hpp"

namespace streamld {

struct pattern_options {
    read_kind kind = read_kind::live;
    transport by = transport::websocket;
    name_set_ptr granted = {};
};

class pattern_subscription final : public subscription {
public:
    /// `start` must have no gap.
    pattern_subscription(hub& owner, pattern_opening start, sink& output, pattern_options options);
    ~pattern_subscription() override;

    [[nodiscard]] bool is_pattern() const noexcept override { return true; }

    [[nodiscard]] const std::string& name() const noexcept override {
        return feed_->key.pattern.text;
    }

    [[nodiscard]] view_options view() const override { return feed_->key.view; }

    [[nodiscard]] reader_place place() const override { return {name(), scanned().entry}; }

    [[nodiscard]] std::int64_t lag() const override;
    [[nodiscard]] bool reads_stale_stream() const override;

    [[nodiscard]] journal_position position() const;

    [[nodiscard]] bool is_caught_up() const noexcept { return cursor_.is_caught_up(); }

    [[nodiscard]] range_place range_position() const noexcept override {
        return {cursor_.place().entry, cursor_.place().sequence};
    }

    void seek(range_place from, range_place stop) override;
    void set_grant(const std::vector<std::string>& patterns) override;

    /// For grant_index: the new items that the reader may read are after `before`, up to `last`.
    void expect_items(const journal_place& before, const journal_place& last);

    /// Says that the reader may read some of the feed's newest unread events.
    void expect_unread() noexcept;

private:
    [[nodiscard]] source_state poll() override;
    void send_cached() override;
    boost::asio::awaitable<std::optional<read_signal>> send_stored() override;
    void skip_unmatched() override;

    [[nodiscard]] conflation_timer& timer() const noexcept override { return *feed_->timer; }

    [[nodiscard]] read_signal signal_at_cursor(signal_kind kind) const override;
    boost::asio::awaitable<std::int64_t> read_head() override;
    [[nodiscard]] bool has_reached(std::int64_t head) const noexcept override;

    boost::asio::awaitable<std::optional<read_signal>> check_late_gaps();
    boost::asio::awaitable<feed_page>
    read_page(std::unique_ptr<slice_read_ahead>& slices, read_scale scale);
    boost::asio::awaitable<std::optional<read_signal>> send_scanned();
    bool send_page(const feed_page& page);
    [[nodiscard]] bool is_in_step() const noexcept;
    void join_feed();
    void leave_feed();
    [[nodiscard]] std::vector<std::string> cached_streams() const;
    [[nodiscard]] feed_view view_feed() const noexcept;
    [[nodiscard]] const journal_place& scanned() const noexcept;
    [[nodiscard]] bool matches(const feed_item& item) const;
    bool send_items(const feed_block_ptr& source, const journal_place& through, bool is_cached);
    void skip_to(const journal_place& target);

    feed_ptr feed_;
    pattern_feeds& feeds_ = *feed_->owner;
    name_set_ptr granted_;
    pattern_cursor cursor_;
    const bool only_loads_table_ =
        cursor_.place().table_stream && cursor_.place().entry == cursor_.head().entry;
    bool may_read_ahead_ = false;
    std::unique_ptr<slice_read_ahead> slices_;
    page_buffer<feed_page> buffer_;
    std::shared_ptr<journal_scan> scan_;
    std::int64_t scan_end_ = cursor_.head().entry;
};

} // namespace streamld
