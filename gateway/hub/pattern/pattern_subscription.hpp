#pragma once
// Supplies the items of all streams of a pattern to the delivery loop (subscription.hpp). Its cache
// is the pattern's feed, and its cursor is one position in the journal. Single thread.

#include "hub/page_buffer.hpp"
#include "hub/pattern/pattern_feeds.hpp"
#include "hub/subscription.hpp"

#include <set>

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

    [[nodiscard]] bool is_caught_up() const noexcept {
        return position_.place >= head_ && !may_have_late_gaps_ && awaited_gaps_.empty();
    }

    [[nodiscard]] range_place range_position() const noexcept override {
        return {position_.place.entry, position_.place.sequence};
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
    boost::asio::awaitable<feed_page> read_page(slice_read_ahead::cursor& slices, read_scale scale);
    bool send_page(const feed_page& page);
    [[nodiscard]] bool is_in_step() const noexcept;
    void join_feed();
    void leave_feed();
    [[nodiscard]] std::vector<std::string> cached_streams() const;
    [[nodiscard]] bool needs_unread() const noexcept;
    [[nodiscard]] bool has_passed_matches() const noexcept;
    [[nodiscard]] const journal_place& scanned() const noexcept;
    [[nodiscard]] next_item find_next() const noexcept;
    [[nodiscard]] bool matches(const feed_item& item) const;
    bool send_items(const feed_block_ptr& source, const journal_place& through, bool is_cached);
    void skip_to(const journal_place& target);

    feed_ptr feed_;
    name_set_ptr granted_;
    journal_place last_match_; // With a grant, the feed has no readable item after this place.
    std::int64_t unread_through_ = 0; // The feed's later unread events are not for this reader.
    journal_position position_;
    journal_place head_; // When the read opened. A range ends here.
    const bool only_loads_table_ =
        position_.place.table_stream && position_.place.entry == head_.entry;
    bool may_have_late_gaps_ = false;    // See late_gaps.hpp.
    std::set<std::string> awaited_gaps_; // By stream. A subscriber catches up only after them.
    // The journal omits removed events, and reports the loss in a later entry. The feed may have
    // cached that entry before the loss, so a reader joins the feed only at the store's head.
    bool may_join_feed_ = is_caught_up();
    bool may_read_ahead_ = false;
    std::int64_t last_needed_ = head_.entry; // Reading ahead ends at this entry.
    slice_read_ahead::cursor slices_;
    page_buffer<feed_page> buffer_;
};

} // namespace streamld
