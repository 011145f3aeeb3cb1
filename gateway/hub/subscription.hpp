#pragma once
// The interface of the two delivery loops, stream_subscription and pattern_subscription. A
// subscription is a cursor that feeds a sink, from memory if possible and from the store otherwise.
// A slow subscriber only falls behind; see blocked_by_sink(). Single thread.

#include "hub/cursor.hpp"
#include "hub/hub.hpp"
#include "hub/outage.hpp"
#include "hub/sink.hpp"
#include "hub/subscriber_list.hpp"

namespace streamld {

enum class read_extent {
    endless,
    to_head,      // Ends at the head that the read found when it opened.
    first_events, // Ends at the head once it has delivered something.
};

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

    /// Stops the delivery, and lets advance() return. The first reason counts.
    void stop(ending why) noexcept;

    /// Has the sink send the position if it has moved past events that the client does not receive,
    /// so that a reconnect does not scan them again. Returns true if that has happened immediately.
    virtual bool report_position() = 0;

    [[nodiscard]] virtual bool is_pattern() const noexcept = 0;
    /// The stream's name, or the pattern.
    [[nodiscard]] virtual const std::string& name() const noexcept = 0;
    [[nodiscard]] virtual view_options view() const = 0;
    /// These two count events for a stream, and journal entries for a pattern.
    [[nodiscard]] virtual reader_place place() const = 0;
    [[nodiscard]] virtual std::int64_t lag() const = 0;

protected:
    /// `output` must outlive the subscription.
    subscription(hub& owner, sink& output, transport by);

    /// Sends the events that are in memory, and returns the next step, which is never send_frames.
    [[nodiscard]] virtual step send_cached() = 0;
    virtual boost::asio::awaitable<std::optional<ending>> deliver() = 0;

    /// Returns the step to take if nothing can be sent now. A slow client pauses the loop here.
    [[nodiscard]] std::optional<step> blocked_by_sink() const noexcept {
        if (stopped_ || output_.is_gone() || !output_.wants_more()) return step::finish;
        if (!output_.is_ready()) return step::wait_for_more;
        if (is_held_back()) return step::wait_for_gate;
        return std::nullopt;
    }

    [[nodiscard]] bool is_held_back() const noexcept {
        return gate_ != nullptr && !gate_->is_open();
    }

    /// A gate that stays closed stops the subscription, as an outage of the store does.
    boost::asio::awaitable<void> wait_for_gate();

    /// Tells the sink when staleness begins, and when it has ended and the sink has the repair's
    /// events. Returns true if deliver() must call locate_repair().
    [[nodiscard]] bool track_staleness() {
        if (staleness_ <= staleness::stale && captures_version_ == hub_.captures_version())
            return false;
        return update_staleness();
    }

    boost::asio::awaitable<void> locate_repair();

    void recheck_staleness() noexcept { captures_version_ = hub_.captures_version() - 1; }

    [[nodiscard]] virtual bool reads_stale_stream() const = 0;
    /// Returns a position that follows every committed event of the subscription. Throws
    /// store::error.
    virtual boost::asio::awaitable<std::int64_t> read_head() = 0;
    [[nodiscard]] virtual bool has_reached(std::int64_t head) const noexcept = 0;
    virtual void report_staleness(bool is_stale) = 0;

    /// In all states but the first, the client has been told that its stream is stale.
    enum class staleness : std::uint8_t { none, stale, locating_repair, delivering_repair };

    subscriber_list::member wakeup_; // First, because the list prefetches what follows it.
    hub& hub_;
    std::int64_t repair_end_ = 0; // Valid in the state delivering_repair.
    std::optional<ending> stopped_;
    bool was_caught_up_ = false;
    bool has_delivered_ = false;
    staleness staleness_ = staleness::none;

private:
    [[nodiscard]] bool update_staleness();
    void count_end(ending why) noexcept;

    bool has_ended_ = false;
    transport transport_;
    std::uint32_t captures_version_ = 0;
    sink& output_;
    const delivery_gate* gate_ = nullptr;
};

} // namespace streamld
