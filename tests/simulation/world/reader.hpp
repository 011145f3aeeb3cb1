#pragma once
// A client that reads, through one connection after another. This is what all kinds share: the
// connection, what can befall it, and that each ending has its cause. A function that returns false
// found nothing to do.

#include "hub/common/sink.hpp"
#include "simulation/world/gateway.hpp"
#include "simulation/world/staleness.hpp"

namespace streamld::simulation {

struct connection_state {
    wakeup* waiting = nullptr; // Its subscription's, while it has one.
    bool is_stalled = false;   // It is full behind each batch.
    bool is_streamed = false;
    bool is_full = false;
    bool is_gone = false;
    bool is_expired = false;
    bool is_endless = true; // Not a page or a range.
    bool is_caught_up = false;
    bool has_gap = false;
    bool has_end = false;
};

/// A sink that is as ready as its connection.
class connected_sink : public sink {
public:
    explicit connected_sink(connection_state& state) noexcept : state_(state) {}

    void watch(wakeup& waiting) override { state_.waiting = &waiting; }

    void unwatch(wakeup&) noexcept override { state_.waiting = nullptr; }

    [[nodiscard]] bool is_ready() const noexcept override { return !state_.is_full; }

    [[nodiscard]] sink_output output() const noexcept override {
        return {.is_streamed = state_.is_streamed};
    }

    [[nodiscard]] bool is_gone() const noexcept override { return state_.is_gone; }

    [[nodiscard]] bool reports_staleness() const noexcept override { return state_.is_endless; }

private:
    connection_state& state_;
};

class reader {
public:
    reader(trace& seen, const ledger& truth, std::string name)
        : trace_(seen), ledger_(truth), name_(std::move(name)) {}

    virtual ~reader() = default;

    /// With the choices of 0 it goes on from where it was, without an end.
    bool connect(shard& at, choices how);
    bool disconnect();
    bool expire_token();
    bool stall();
    bool take_batch();
    bool unstall();
    bool ask_position();

    /// If it is connected, it has all that there is, and a reason to wait for more.
    void check_at_rest() const;
    /// It is connected, or has read its stream to the end.
    void check_is_served() const;

protected:
    /// Opens a subscription and runs it. Throws store::error.
    virtual boost::asio::awaitable<ending> subscribe(shard& at, choices how) = 0;
    virtual void check_is_complete() const = 0;

    /// Call this before `source` runs. The reader may not read the stream `forbidden`.
    void attach(subscription& source, const shard& at, const std::string& forbidden = {});
    void check_signal(signal_kind kind);
    void check_may_be_told() const;
    void end_batch();

    trace& trace_;
    const ledger& ledger_;
    const std::string name_;
    connection_state connection_;
    std::optional<staleness_checker> staleness_;

private:
    boost::asio::awaitable<void> run_session(shard& at, choices how);
    void check_ending(ending why, const hub& by, std::chrono::nanoseconds lasted) const;

    subscription* subscription_ = nullptr; // Valid while it watches the connection.
    bool is_connected_ = false;
};

} // namespace streamld::simulation
