#pragma once
// The delivery loop for all streams of a pattern. It has one position in the journal, and no state
// per stream. It sends from the feed, and reads the store whenever it is behind. Single thread.

#include "hub/pattern/pattern_feeds.hpp"
#include "hub/subscription.hpp"

#include <functional>
#include <list>
#include <optional>
#include <string>

namespace streamld {

class pattern_sink : public sink {
public:
    /// Items [from, to). Returns the index behind the last one that it took; if that is not `to`,
    /// it wants no more.
    virtual std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) = 0;

    /// All that was there at the opening was given. At most once.
    virtual void caught_up(const journal_position& /*at*/) {}

    /// The answer to report_position(), where the last item does not say it.
    virtual void moved(const journal_position& /*to*/) {}

    /// Whether any stream that the client may read is stale. Called only if reports_staleness().
    virtual void staleness(bool /*is_stale*/, const journal_position& /*at*/) {}

    /// The store was put back to an earlier state. Last of all calls.
    virtual void gap(store::verdict /*why*/) {}
};

struct pattern_options {
    read_extent extent = read_extent::endless;
    transport by = transport::websocket;
    stream_predicate may_read; // If empty, the reader can read all streams.
    /// Returns patterns that cover at least the streams that `may_read` accepts.
    std::function<std::vector<std::string>()> granted = [] {
        return std::vector<std::string>{"*"};
    };
};

class pattern_subscription final : public subscription {
public:
    /// `found` has no gap.
    pattern_subscription(
        hub& owner, pattern_opening found, pattern_sink& to, pattern_options options
    );
    ~pattern_subscription() override;

    bool report_position() override;

    [[nodiscard]] bool is_pattern() const noexcept override { return true; }

    [[nodiscard]] const std::string& name() const noexcept override {
        return feed_->key.pattern.text;
    }

    [[nodiscard]] view_options view() const override { return feed_->key.view; }

    [[nodiscard]] reader_place place() const override { return {name(), position_.place.entry}; }

    [[nodiscard]] std::int64_t lag() const override;

    [[nodiscard]] const journal_position& position() const noexcept { return position_; }

    [[nodiscard]] bool is_caught_up() const noexcept { return position_.place >= head_; }

private:
    boost::asio::awaitable<std::optional<ending>> deliver() override;
    [[nodiscard]] step send_cached() override;
    [[nodiscard]] bool reads_stale_stream() const override;
    boost::asio::awaitable<std::int64_t> read_head() override;
    [[nodiscard]] bool has_reached(std::int64_t head) const noexcept override;
    void report_staleness(bool is_stale) override;
    [[nodiscard]] bool is_in_feed() const noexcept;
    [[nodiscard]] bool has_round_to_read();
    bool give_from_feed();
    bool give(const feed_block_ptr& block);
    [[nodiscard]] bool passes(const feed_item& item) const;
    void count(const feed_item& given);
    void pass_to(const journal_place& scanned);
    void tell_place();
    [[nodiscard]] ending why_over() const noexcept;
    boost::asio::awaitable<void> take_page();

    feed_ptr feed_;
    pattern_sink& sink_;
    pattern_options options_;
    journal_position position_;
    journal_place head_;    // At the opening.
    journal_place through_; // Nothing beyond is given.
    journal_place told_;    // The last place that the sink got, with an item or without.
    conflation_round round_{feed_->timer ? head_.entry : store::offset_max};
    outage outage_;
    // The journal leaves out what is gone, and tells of it in a later entry. The feed may have that
    // entry from before the loss, without a signal: so a reader joins it only at the store's head.
    bool may_join_feed_ = is_caught_up();
    bool is_position_asked_ = false;
};

} // namespace streamld
