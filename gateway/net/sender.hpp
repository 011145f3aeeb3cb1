#pragma once
// A shard's system calls for sending. Outboxes that gathered bytes in a turn join here and leave at
// its end: one call each, or, where many do and the kernel allows io_uring, hundreds with one call.
// Single thread, but for can_batch().

#include "base/turn.hpp"
#include "metrics/probes.hpp"
#include "net/shared_bodies.hpp"
#include "net/shared_chunks.hpp"

#include <boost/intrusive/list.hpp>

#include <chrono>
#include <cstddef>
#include <deque>
#include <memory>
#include <sys/socket.h>

namespace streamld::net {

/// Of every send: it never waits, and a peer that is gone is an error, not a signal.
inline constexpr int send_flags = MSG_DONTWAIT | MSG_NOSIGNAL;

class outbox;

class sender {
public:
    /// Its place in the line; going out of existence takes it out.
    using place = boost::intrusive::list_base_hook<
        boost::intrusive::link_mode<boost::intrusive::auto_unlink>>;

    /// Does the kernel (a container's rules, too) allow batches? Any thread.
    [[nodiscard]] static bool can_batch() noexcept;

    sender(turn& owner, probes& counters, bool is_batching);
    ~sender();
    sender(const sender&) = delete;
    sender& operator=(const sender&) = delete;

    /// Sends `from` at the end of this turn. Within a slice, or behind 1,024 other outboxes, it
    /// joins the backlog instead, which is sent in slices. If it is added again outside a slice, it
    /// overtakes the backlog.
    void add(outbox& from);

    /// A send can fill a packet of 64 KiB beyond the kernel's high-water mark. While the flag is
    /// set, outboxes avoid that by first waiting until their socket is writable.
    void pace_while(const std::atomic<bool>& flag) noexcept { is_pacing_ = &flag; }

    [[nodiscard]] bool is_pacing() const noexcept {
        return is_pacing_ != nullptr && is_pacing_->load(std::memory_order_relaxed);
    }

    /// The time of a push. The outboxes that leave in one turn share one reading of the clock.
    [[nodiscard]] std::chrono::steady_clock::time_point push_time() noexcept {
        if (waiting_.empty()) push_time_ = turn_.now();
        return push_time_;
    }

    [[nodiscard]] turn& shard_turn() noexcept { return turn_; }

    [[nodiscard]] probes& shard_probes() noexcept { return probes_; }

    [[nodiscard]] shared_chunks& chunks() noexcept { return chunks_; }

    [[nodiscard]] shared_bodies& bodies() noexcept { return bodies_; }

private:
    using line = boost::intrusive::list<
        outbox,
        boost::intrusive::base_hook<place>,
        boost::intrusive::constant_time_size<false>>;
    class batch;
    class ring;

    void add_to_backlog(outbox& from);
    void send_all();
    void send_slice();
    void add_to_batch(outbox& from);
    void send_batch();
    [[nodiscard]] bool has_ring() noexcept;

    turn& turn_;
    probes& probes_;
    const std::atomic<bool>* is_pacing_ = nullptr;
    turn::task task_;
    turn::task slice_task_;
    line waiting_;
    std::chrono::steady_clock::time_point push_time_;
    // Unlike a list, this allows prefetching. A destroyed outbox leaves a null pointer.
    std::deque<outbox*> backlog_;
    shared_chunks chunks_;
    bool is_batching_;
    std::unique_ptr<batch> batch_; // About 100 KB.
    std::unique_ptr<ring> ring_;   // Made by the shard's own thread, which alone may use it.
    shared_bodies bodies_;
};

} // namespace streamld::net
