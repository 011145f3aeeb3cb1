#pragma once
// The delivery loop. A subscription is a cursor that feeds a sink, from the cache if possible and
// from the store otherwise, so a slow subscriber only falls behind. next_step() makes the
// decisions, and the subclasses for streams and patterns only supply the items. Single thread.

#include "hub/batch_size.hpp"
#include "hub/common/sink.hpp"
#include "hub/common/subscriber_list.hpp"
#include "hub/hub.hpp"
#include "hub/next_step.hpp"
#include "hub/outage.hpp"

namespace streamld {

/// Holds back a subscription's events while it is uncertain whether the client may receive them.
class delivery_gate {
public:
    [[nodiscard]] virtual bool is_open() const noexcept = 0;

protected:
    ~delivery_gate() = default;
};

class subscription {
public:
    virtual ~subscription();
    subscription(const subscription&) = delete;
    subscription& operator=(const subscription&) = delete;

    /// Delivers the available events, and returns why the subscription has ended. If it has not,
    /// wait for wake() and call this again. During that wait, live events are delivered without a
    /// coroutine.
    boost::asio::awaitable<std::optional<ending>> advance();

    /// Delivers events until the subscription ends.
    boost::asio::awaitable<ending> run();

    [[nodiscard]] wakeup& wake() noexcept { return wakeup_; }

    /// Call this before advance(). `gate` must outlive the subscription.
    void set_gate(const delivery_gate& gate) noexcept { gate_ = &gate; }

    /// Ends the read once it has caught up, even if it has delivered nothing.
    void finish_at_head() noexcept { may_wait_ = false; }

    /// Stops the delivery, and lets advance() return. The first reason counts.
    void stop(ending why) noexcept;

    /// True while the next events do not fit in the memory budget.
    [[nodiscard]] bool lacks_memory() const noexcept { return memory_ && memory_->must_wait(); }

    /// Call this at each heartbeat. It signals the position if the cursor has skipped events, so
    /// that a reconnect does not scan them again.
    void report_position();

    /// Call this when the client has a new token. A pattern includes only the granted streams.
    virtual void set_grant(const std::vector<std::string>& /*patterns*/) {}

    /// True if the subscription's one stream was closed as abandoned.
    [[nodiscard]] virtual bool is_abandoned() const noexcept { return false; }

    [[nodiscard]] virtual bool is_pattern() const noexcept = 0;
    /// The stream's name, or the pattern.
    [[nodiscard]] virtual const std::string& name() const noexcept = 0;
    [[nodiscard]] virtual view_options view() const = 0;
    /// These two count events for a stream, and journal entries for a pattern.
    [[nodiscard]] virtual reader_place place() const = 0;
    [[nodiscard]] virtual std::int64_t lag() const = 0;

    /// Makes a range continue after `from`, which can be anywhere in it. The next page need not go
    /// beyond `stop`, so equal places discard what was read ahead. The range must not read a table.
    virtual void seek(range_place from, range_place stop) = 0;
    [[nodiscard]] virtual range_place range_position() const noexcept = 0;

protected:
    struct source_state {
        next_item item;
        bool is_caught_up;
    };

    /// `output` must outlive the subscription. With `is_stale`, the client has already been told.
    subscription(hub& owner, sink& output, read_kind kind, transport by, bool is_stale = false);

    // What a subclass supplies. Invariant: the sink has exactly the matching items up to the
    // cursor.

    /// Brings the cursor up to date with the cache, but sends nothing.
    [[nodiscard]] virtual source_state poll() = 0;
    /// Sends one block from the cache.
    virtual void send_cached() = 0;
    /// Reads one page and, if may_send(), sends it or returns its gap. Throws store::error.
    virtual boost::asio::awaitable<std::optional<read_signal>> send_stored() = 0;
    /// Events that do not match wake nobody. This moves an idle cursor past them.
    virtual void skip_unmatched() = 0;

    virtual void wake_on_any_event() {}

    /// Called only if there is a round_.
    [[nodiscard]] virtual conflation_timer& timer() const noexcept = 0;
    [[nodiscard]] virtual read_signal signal_at_cursor(signal_kind kind) const = 0;

    [[nodiscard]] virtual bool reads_stale_stream() const = 0;
    /// Returns a position that follows all committed events. Throws store::error.
    virtual boost::asio::awaitable<std::int64_t> read_head() = 0;
    [[nodiscard]] virtual bool has_reached(std::int64_t head) const noexcept = 0;

    // What a subclass uses.

    [[nodiscard]] bool may_send() const noexcept;
    /// Call this when the sink has taken items, with the number of events among them.
    void count_sent(std::size_t events) noexcept;
    void send_signal(signal_kind kind);
    void recheck_staleness() noexcept;

    /// Call this before each batch of history, and end_batch() after it was sent. Returns the
    /// largest size of that batch.
    [[nodiscard]] std::size_t begin_batch() noexcept;
    void end_batch(std::size_t bytes, std::size_t readers);

    /// Call this before a read of the store, and note_page() with its result. Pages stay whole if
    /// many readers probably share them, as they do the rows of a table or a conflated round.
    [[nodiscard]] read_scale next_scale(bool is_shared, bool may_buffer) const noexcept;

    template <class Page>
    void note_page(const Page& page, read_scale wanted) noexcept {
        const std::size_t bytes = page.block ? page.block->memory() / page.readers : 0;
        batch_.note_page(page.is_whole ? bytes : bytes << wanted.halvings);
    }

    subscriber_list::member wakeup_; // First, because the list prefetches what follows it.
    hub& hub_;
    sink& sink_;
    std::unique_ptr<conflation_round> round_;     // Only for a conflated view.
    const std::unique_ptr<reader_memory> memory_; // Null without a budget.
    const read_kind kind_;
    bool has_skipped_ = false; // The cursor is past the last position that the client received.

private:
    [[nodiscard]] step take_immediate_steps();
    [[nodiscard]] delivery_state observe();
    [[nodiscard]] client_state observe_client() const noexcept;
    [[nodiscard]] staleness observe_staleness();
    boost::asio::awaitable<void> query_store(step query);
    boost::asio::awaitable<void> wait_for_gate();
    boost::asio::awaitable<void> wait_for_memory();
    ending end(ending why) noexcept;

    bool has_sent_items_ = false;
    bool has_sent_caught_up_ = false;
    bool may_wait_ = true;
    bool has_ended_ = false;
    const bool tracks_staleness_;
    bool has_sent_stale_;
    bool is_stale_ = false; // As of captures_version_.
    std::optional<std::uint32_t> captures_version_;
    transport transport_;
    std::optional<ending> stopped_;
    std::optional<std::int64_t> repair_end_;
    const delivery_gate* gate_ = nullptr;
    outage outage_;
    batch_size batch_{hub_.limits().page_bytes_max / 4};
};

} // namespace streamld
