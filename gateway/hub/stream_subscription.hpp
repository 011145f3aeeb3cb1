#pragma once
// The only delivery loop: a cursor, a tail, a sink. Replay and live are one loop, so there is no
// hand-over. A slow reader stays behind is_ready(); when it comes back the tail may have moved on
// and the next step reads the store. Counts itself in the probes. Driven by one coroutine, or by a
// resident that calls advance() when woken; single thread.

#include "hub/cursor.hpp"
#include "hub/hub.hpp"
#include "hub/outage.hpp"
#include "hub/sink.hpp"
#include "metrics/probes.hpp"

#include <boost/asio/awaitable.hpp>

#include <chrono>
#include <optional>
#include <string>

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

class subscription {
public:
    /// `found` has no gap.
    subscription(hub& owner, opening found, sink& to, subscription_options options);
    ~subscription();
    subscription(const subscription&) = delete;
    subscription& operator=(const subscription&) = delete;

    /// Delivers what there is. Empty: nothing is left but to wait for wake() and call again; what
    /// the tail can give meanwhile is given without. Else why it ended; a gap was told to the sink.
    boost::asio::awaitable<std::optional<ending>> advance();

    /// Advances and waits until something ends it.
    boost::asio::awaitable<ending> run();

    [[nodiscard]] wakeup& wake() noexcept { return wakeup_; }

    /// Ends it soon with that reason. Any time; the first reason wins.
    void stop(ending why) noexcept;

    [[nodiscard]] offset_t position() const noexcept { return cursor_.position(); }

    [[nodiscard]] const std::string& stream() const noexcept { return tail_->stream(); }

    /// Only events with this key are given; empty: every event.
    [[nodiscard]] const std::string& key() const noexcept { return options_.key; }

    /// What this stream's log was known to hold at the last look.
    [[nodiscard]] store::stream_bounds bounds() const;

private:
    boost::asio::awaitable<std::optional<ending>> deliver();
    void count_end(ending why) noexcept;
    [[nodiscard]] step follow_tail();
    [[nodiscard]] bool is_whole_page() const noexcept;
    [[nodiscard]] ending why_over() const noexcept;
    ending tell_end();
    boost::asio::awaitable<std::optional<ending>> take_page();
    boost::asio::awaitable<std::optional<ending>> wait_out(store::errc fault);
    void move_to(tail_lease successor);
    void send_from_tail();
    void give_page(const frame_page& page);
    void give(const block_ptr& block, std::size_t from);
    [[nodiscard]] std::optional<store::verdict> lost_in(const frame_page& page) const;
    ending tell_gap(store::verdict why, const store::stream_bounds& bounds);

    hub& hub_;
    tail_lease tail_;
    sink& sink_;
    subscription_options options_;
    cursor cursor_;
    offset_t began_at_;
    wakeup wakeup_;
    std::optional<ending> stopped_;

    outage outage_;
    bool was_caught_up_ = false;
    bool has_given_ = false;
    bool has_ended_ = false;
};

} // namespace streamld
