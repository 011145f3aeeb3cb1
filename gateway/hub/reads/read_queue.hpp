#pragma once
// Limits the number of concurrent reads that one shard makes for its clients, and batches pages
// while the store is busy. A read always begins after it was requested, and its deadline includes
// its wait here. Background services and health checks use the engine directly. Single thread.

#include "base/nursery.hpp"
#include "hub/common/hub_limits.hpp"
#include "metrics/probes.hpp"
#include "store/backend/log_reader.hpp"

#include <array>
#include <deque>

namespace streamld {

/// Each lane has its own batches, so that a crowd of new subscribers does not delay live events.
enum class read_lane { live, bounds, history };

/// The coroutines throw store::error. Their caller must not hold a slot, or it could deadlock.
class read_queue {
    struct releaser {
        read_queue* queue;

        void operator()(store::log_reader* /*engine*/) const noexcept { queue->release_slot(); }
    };

public:
    /// Access to the engine for one read at a time.
    struct slot : std::unique_ptr<store::log_reader, releaser> {
        store::deadline_t deadline{};
    };

    read_queue(store::log_reader& log, turn& owner, probes& counters, const hub_limits& limits);

    /// Callers get their slots in the order of arrival. Throws errc::busy when too little time is
    /// left for a read that must end at `until`.
    boost::asio::awaitable<slot> take_slot(store::deadline_t until);

    boost::asio::awaitable<slot> take_slot() { return take_slot(deadline()); }

    /// The limits for a search of several steps, less the time that it has waited for its slot.
    [[nodiscard]] hub_limits limits_for(const slot& taken) const;

    /// Invokes `operation` with `role`, the arguments and `until`, while it holds a slot.
    template <class Role, class Operation, class... Arguments>
    std::invoke_result_t<Operation, Role&, Arguments..., store::deadline_t>
    run_on(Role& role, store::deadline_t until, Operation operation, Arguments... arguments) {
        const slot held = co_await take_slot(until);
        auto result = std::invoke(operation, role, std::move(arguments)..., until);
        co_return co_await std::move(result);
    }

    /// The same with the queue's own reader.
    template <class Operation, class... Arguments>
    auto run(store::deadline_t until, Operation operation, Arguments... arguments) {
        return run_on(engine_, until, operation, std::move(arguments)...);
    }

    boost::asio::awaitable<store::event_page> read(store::read_request request, read_lane lane);

    /// The same for a page that is probably full, and therefore gains nothing from a batch.
    boost::asio::awaitable<store::event_page> read_alone(store::read_request request) {
        return read_page(std::move(request), read_lane::history, deadline());
    }

    /// Also returns the head of a deleted stream.
    boost::asio::awaitable<store::stream_bounds> bounds(std::string stream);

    /// The deadline of a read that begins now.
    [[nodiscard]] store::deadline_t deadline() const { return read_deadline(limits_); }

    /// True if a read that began then has taken so long that a larger one could time out.
    [[nodiscard]] bool is_slow(std::chrono::steady_clock::time_point began) const {
        return std::chrono::steady_clock::now() - began > limits_.read_timeout / 8;
    }

    [[nodiscard]] turn& shard_turn() const noexcept { return turn_; }

    /// Owns the reads that belong to no single client.
    [[nodiscard]] nursery& jobs() noexcept { return jobs_; }

    [[nodiscard]] bool is_closing() const noexcept { return is_closing_; }

    /// Waits for the jobs. One with many steps must check is_closing() between them.
    boost::asio::awaitable<void> close();

private:
    struct pending_read;
    struct slot_waiter;

    struct lane_state {
        std::deque<std::shared_ptr<pending_read>> waiting;
        bool is_served = false;
    };

    lane_state& state_of(read_lane lane) { return lanes_.at(static_cast<std::size_t>(lane)); }

    boost::asio::awaitable<void> serve(read_lane lane);
    boost::asio::awaitable<void> read_batch(read_lane lane);
    boost::asio::awaitable<store::event_page>
    read_page(store::read_request request, read_lane lane, store::deadline_t until);
    boost::asio::awaitable<slot> wait_for_slot(store::deadline_t until);
    void fail_late(lane_state& lane, const std::exception_ptr& fault);
    [[nodiscard]] store::log_reader& engine_of(read_lane lane) const noexcept;
    [[nodiscard]] store::deadline_t latest_start(store::deadline_t until) const noexcept;
    [[nodiscard]] slot occupy_slot() noexcept;
    void release_slot() noexcept;

    store::log_reader& engine_;
    store::log_reader& live_engine_;
    turn& turn_;
    probes& probes_;
    const hub_limits& limits_;
    std::array<lane_state, 3> lanes_;
    std::size_t slots_in_use_ = 0;
    std::list<slot_waiter*> slot_waiters_;
    bool is_closing_ = false;
    nursery jobs_;
};

} // namespace streamld
