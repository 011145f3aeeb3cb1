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
        return std::nullopt;
    }

    subscriber_list::member wakeup_; // First, because the list prefetches what follows it.
    hub& hub_;
    std::optional<ending> stopped_;
    bool was_caught_up_ = false;
    bool has_delivered_ = false;

private:
    void count_end(ending why) noexcept;

    bool has_ended_ = false;
    transport transport_;
    sink& output_;
};

} // namespace streamld
