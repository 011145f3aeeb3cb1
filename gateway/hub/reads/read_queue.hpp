#pragma once
// Limits the number of one shard's concurrent reads of the store, and batches reads while the store
// is busy. A read always begins after it was requested, and at once if the store is idle. Owned by
// shared_reads. Single thread.

#include "base/nursery.hpp"
#include "hub/hub_limits.hpp"
#include "metrics/probes.hpp"
#include "store/engine.hpp"

#include <array>
#include <deque>
#include <memory>
#include <vector>

namespace streamld {

/// Each lane has its own batches, so that a crowd of new subscribers does not delay live events.
enum class read_lane { live, bounds, history };

class read_queue {
    struct leave {
        void operator()(read_queue* queue) const noexcept { queue->leave_slot(); }
    };

public:
    read_queue(store::engine& log, turn& owner, probes& counters, const hub_limits& limits);

    /// The caller must not hold a slot. Throws store::error.
    boost::asio::awaitable<store::event_page> read(store::read_request request, read_lane lane);

    /// The same for a page that is probably full, and therefore gains nothing from a batch.
    boost::asio::awaitable<store::event_page> read_alone(store::read_request request);

    /// Also returns the head of a deleted stream.
    boost::asio::awaitable<store::stream_bounds> bounds(std::string stream);

    /// The right to read, given back when it is destroyed.
    using slot = std::unique_ptr<read_queue, leave>;
    boost::asio::awaitable<slot> take_slot();

    /// The deadline of a read that begins now.
    [[nodiscard]] store::deadline_t deadline() const;

    [[nodiscard]] turn& shard_turn() const noexcept { return turn_; }

    /// Tells searches of many steps to stop. Single reads still complete.
    void begin_close() noexcept { is_closing_ = true; }

    [[nodiscard]] bool is_closing() const noexcept { return is_closing_; }

    boost::asio::awaitable<void> close() { return jobs_.join(); }

private:
    struct pending_read;

    struct lane_state {
        std::deque<std::shared_ptr<pending_read>> waiting;
        bool is_served = false;
    };

    boost::asio::awaitable<void> serve(lane_state& lane);
    boost::asio::awaitable<void> read_batch(lane_state& lane);
    void leave_slot() noexcept;

    store::engine& engine_;
    turn& turn_;
    probes& probes_;
    const hub_limits& limits_;
    std::array<lane_state, 3> lanes_;
    std::size_t under_way_ = 0;
    std::deque<wakeup*> waiting_for_slot_;
    bool is_closing_ = false;
    nursery jobs_;
};

} // namespace streamld
