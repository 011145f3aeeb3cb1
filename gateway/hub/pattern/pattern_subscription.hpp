#pragma once
// The delivery loop for all streams of a pattern: one position, a feed, a sink. It holds nothing
// for any single stream. As in `subscription`, replay and live are one loop, a slow reader goes on
// from the store, and a coroutine or a resident drives it. Counts itself in the probes. Single
// thread.

#include "hub/hub.hpp"
#include "hub/outage.hpp"
#include "hub/pattern/pattern_feeds.hpp"
#include "hub/sink.hpp"

#include <functional>
#include <list>
#include <optional>
#include <string>

namespace streamld {

class pattern_sink : public outlet {
public:
    /// Items [from, to). Returns the index behind the last one that it took; if that is not `to`,
    /// it wants no more.
    virtual std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) = 0;

    /// All that was there at the opening was given. At most once.
    virtual void caught_up(const journal_position& /*at*/) {}

    /// The answer to ask_for_position(), where the last item does not say it.
    virtual void moved(const journal_position& /*to*/) {}

    /// The store was put back to an earlier state. Last of all calls.
    virtual void gap(store::verdict /*why*/) {}
};

enum class pattern_extent {
    endless,
    to_the_head, // As it was at the opening.
    first_items, // Ends at the head once something was given.
};

struct pattern_options {
    pattern_extent extent = pattern_extent::endless;
    transport by = transport::websocket;
    std::string key; // Empty: every event. Signals pass in any case.
    std::function<bool(std::string_view stream)> may_read; // Empty: all.
};

class pattern_subscription {
public:
    /// `found` has no gap.
    pattern_subscription(
        hub& owner, pattern_opening found, pattern_sink& to, pattern_options options
    );
    ~pattern_subscription();
    pattern_subscription(const pattern_subscription&) = delete;
    pattern_subscription& operator=(const pattern_subscription&) = delete;

    /// Delivers what there is. Empty: wait for wake() and call again. Else why it ended.
    boost::asio::awaitable<std::optional<ending>> advance();
    /// Advances and waits until something ends it.
    boost::asio::awaitable<ending> run();

    [[nodiscard]] wakeup& wake() noexcept { return wakeup_; }

    /// Ends it soon; the first reason wins.
    void stop(ending why) noexcept;
    /// So that a reader of quiet streams, when it returns, need not pass all others' entries again.
    void ask_for_position() noexcept;

    [[nodiscard]] const journal_position& position() const noexcept { return position_; }

    [[nodiscard]] bool is_caught_up() const noexcept { return position_.place >= head_; }

    /// How many entries of the journal lie between it and the newest item that is known.
    [[nodiscard]] std::int64_t lag() const noexcept;

    [[nodiscard]] const std::string& pattern() const noexcept { return feed_->key.pattern.text; }

    [[nodiscard]] const std::string& key() const noexcept { return options_.key; }

private:
    [[nodiscard]] step follow_feed();
    [[nodiscard]] bool is_in_feed() const noexcept;
    bool give_from_feed();
    bool give(const feed_block_ptr& block);
    [[nodiscard]] bool passes(const feed_item& item) const;
    void count(const feed_item& given) noexcept;
    void pass_to(journal_place scanned) noexcept;
    void tell_place();
    [[nodiscard]] ending why_over() const noexcept;
    boost::asio::awaitable<void> take_page();

    hub& hub_;
    feed_ptr feed_;
    pattern_sink& sink_;
    pattern_options options_;
    journal_position position_;
    journal_place head_;    // At the opening.
    journal_place through_; // Nothing beyond is given.
    journal_place told_;    // The last place that the sink got, with an item or without.
    wakeup wakeup_;
    std::list<wakeup*>::iterator among_waiters_;
    outage outage_;
    std::optional<ending> stopped_;
    // The journal leaves out what is gone, and tells of it in a later entry. The feed may have that
    // entry from before the loss, without a signal: so a reader joins it only at the store's head.
    bool may_join_feed_ = is_caught_up();
    bool was_caught_up_ = false;
    bool has_given_ = false;
    bool is_position_asked_ = false;
};

} // namespace streamld
