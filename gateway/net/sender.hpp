#pragma once
// A shard's system calls for sending. Outboxes that gathered bytes in a turn join here and leave at
// its end: one call each, or, where many do and the kernel allows io_uring, hundreds with one call.
// Single thread, but for can_batch().

#include "base/turn.hpp"
#include "metrics/probes.hpp"
#include "net/shared_chunks.hpp"

#include <boost/intrusive/list.hpp>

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

    /// `from` is told to flush at the end of this turn, or of a following one where more than 1,024
    /// wait before it. Once is enough. An outbox that is added within a slice of the turn is also
    /// sent in one, unless it is added again from outside.
    void add(outbox& from);

    /// Did the last turn leave some waiting? What is urgent should then flush by itself.
    [[nodiscard]] bool is_behind() const noexcept { return is_behind_; }

    [[nodiscard]] turn& shard_turn() noexcept { return turn_; }

    [[nodiscard]] probes& shard_probes() noexcept { return probes_; }

    [[nodiscard]] shared_chunks& chunks() noexcept { return chunks_; }

private:
    using line = boost::intrusive::list<
        outbox,
        boost::intrusive::base_hook<place>,
        boost::intrusive::constant_time_size<false>>;
    class batch;
    class ring;

    void send_all();
    void send_slice();
    void add_to_batch(outbox& from);
    void send_batch();
    [[nodiscard]] bool has_ring() noexcept;

    turn& turn_;
    probes& probes_;
    turn::task task_;
    turn::task slice_task_;
    line waiting_;
    // Unlike a list, this allows prefetching. A destroyed outbox leaves a null pointer.
    std::deque<outbox*> sliced_;
    shared_chunks chunks_;
    bool is_batching_;
    bool is_behind_ = false;
    std::unique_ptr<batch> batch_; // About 100 KB.
    std::unique_ptr<ring> ring_;   // Made by the shard's own thread, which alone may use it.
};

} // namespace streamld::net
