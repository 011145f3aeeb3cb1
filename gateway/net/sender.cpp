#include "net/sender.hpp"

#include "base/fetch_ahead.hpp"
#include "net/outbox.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <liburing.h>
#include <sys/socket.h>
#include <sys/uio.h>
#include <system_error>

namespace streamld::net {

namespace {

constexpr unsigned batch_max = 256;
// A turn sends at most this many outboxes at once, so that new requests do not wait long.
constexpr unsigned turn_max = 1024;
// An estimate, from which the number of sends in one step of a slice follows.
constexpr std::chrono::microseconds time_per_send{7};
// Fewer are sent without the ring, whose call costs more than one send.
constexpr unsigned ring_least = 3;
// Pieces of one connection that still go into a batch.
constexpr std::size_t batched_pieces_max = 16;

} // namespace

/// The sends of up to 256 outboxes: first written down side by side, then made, then told. So the
/// calls follow each other closely, and touch no connection's memory between them.
class sender::batch {
public:
    [[nodiscard]] bool is_full() const noexcept { return count_ == batch_max; }

    [[nodiscard]] unsigned size() const noexcept { return count_; }

    /// False: too many pieces for a batch.
    bool add(outbox& from) noexcept {
        std::array<iovec, batched_pieces_max>& pieces = pieces_[count_];
        const std::size_t found = from.gather(pieces);
        if (found > batched_pieces_max) return false;
        if (found > 1) {
            messages_[count_] = {};
            messages_[count_].msg_iov = pieces.data();
            messages_[count_].msg_iovlen = found;
        }
        entries_[count_++] = {&from, from.socket(), -EAGAIN, found == 1, pieces.front()};
        return true;
    }

    /// One system call each.
    void send_singly() noexcept {
        for (unsigned i = 0; i < count_; ++i) {
            entry& next = entries_[i];
            const ssize_t outcome =
                next.is_single
                    ? ::send(next.socket, next.only.iov_base, next.only.iov_len, send_flags)
                    : ::sendmsg(next.socket, &messages_[i], send_flags);
            next.outcome = outcome < 0 ? -errno : static_cast<int>(outcome);
        }
    }

    void prepare(unsigned i, io_uring_sqe& call) noexcept {
        const entry& next = entries_[i];
        if (next.is_single) {
            io_uring_prep_send(
                &call, next.socket, next.only.iov_base, next.only.iov_len, send_flags
            );
        } else {
            io_uring_prep_sendmsg(&call, next.socket, &messages_[i], send_flags);
        }
    }

    void note(std::size_t i, int outcome) noexcept { entries_[i].outcome = outcome; }

    /// Each outbox learns what became of its bytes. Empties the batch.
    void tell() {
        constexpr unsigned ahead = 3;
        for (unsigned i = 0; i < count_; ++i) {
            if (i + ahead < count_) fetch_ahead(*entries_[i + ahead].from);
            entries_[i].from->sent(entries_[i].outcome);
        }
        count_ = 0;
    }

private:
    struct entry {
        outbox* from = nullptr;
        int socket = -1;
        int outcome = 0; // Bytes, or the error's number, negative.
        bool is_single = false;
        iovec only{};
    };

    unsigned count_ = 0;
    std::array<entry, batch_max> entries_;
    std::array<std::array<iovec, batched_pieces_max>, batch_max> pieces_;
    std::array<msghdr, batch_max> messages_;
};

/// Makes the sends of a batch with one system call. With MSG_DONTWAIT each is over when the call
/// returns, one way or the other, so nothing is in flight between two turns.
class sender::ring {
public:
    ring() {
        int failure = io_uring_queue_init(
            batch_max, &ring_, IORING_SETUP_SINGLE_ISSUER | IORING_SETUP_COOP_TASKRUN
        );
        if (failure == -EINVAL) failure = io_uring_queue_init(batch_max, &ring_, 0);
        if (failure < 0) throw std::system_error(-failure, std::generic_category());
    }

    ring(const ring&) = delete;
    ring& operator=(const ring&) = delete;

    ~ring() { io_uring_queue_exit(&ring_); }

    /// False: the ring is of no use any more. What it has not answered counts as not sent.
    bool send(batch& all) noexcept {
        for (unsigned i = 0; i < all.size(); ++i) {
            io_uring_sqe* const call = io_uring_get_sqe(&ring_); // There is one for each.
            all.prepare(i, *call);
            io_uring_sqe_set_data64(call, i);
        }
        for (unsigned answered = 0; answered < all.size(); answered += take_answers(all)) {
            const int outcome = io_uring_submit_and_wait(&ring_, all.size() - answered);
            const bool is_passing = outcome == -EINTR || outcome == -EAGAIN || outcome == -EBUSY;
            if (outcome < 0 && !is_passing) return false;
        }
        return true;
    }

private:
    unsigned take_answers(batch& all) noexcept {
        unsigned head = 0;
        unsigned seen = 0;
        io_uring_cqe* answer = nullptr;
        io_uring_for_each_cqe(&ring_, head, answer) {
            all.note(answer->user_data, answer->res);
            ++seen;
        }
        io_uring_cq_advance(&ring_, seen);
        return seen;
    }

    io_uring ring_{};
};

bool sender::can_batch() noexcept {
    io_uring probe{};
    if (io_uring_queue_init(batch_max, &probe, 0) < 0) return false;
    io_uring_probe* const offered = io_uring_get_probe_ring(&probe);
    const bool has_sends = offered != nullptr &&
                           io_uring_opcode_supported(offered, IORING_OP_SEND) != 0 &&
                           io_uring_opcode_supported(offered, IORING_OP_SENDMSG) != 0;
    io_uring_free_probe(offered);
    io_uring_queue_exit(&probe);
    return has_sends;
}

sender::sender(turn& owner, probes& counters, bool is_batching)
    : turn_(owner), probes_(counters),
      task_([](void* self) noexcept { static_cast<sender*>(self)->send_all(); }, this),
      slice_task_([](void* self) noexcept { static_cast<sender*>(self)->send_slice(); }, this),
      is_batching_(is_batching), batch_(std::make_unique<batch>()) {}

sender::~sender() {
    for (outbox* const each : backlog_)
        if (each != nullptr) each->backlog_entry_ = nullptr;
}

void sender::add(outbox& from) {
    if (from.is_linked()) return;
    if (turn_.is_in_slice()) return add_to_backlog(from);
    waiting_.push_back(from);
    if (!task_.is_queued()) turn_.at_end(task_);
}

void sender::add_to_backlog(outbox& from) {
    if (from.backlog_entry_ != nullptr) return;
    from.backlog_entry_ = &backlog_.emplace_back(&from);
    turn_.at_slice_end(slice_task_);
}

void sender::send_all() {
    // What flushing adds waits for the next turn.
    line now;
    now.swap(waiting_);
    for (unsigned left = turn_max; left > 0 && !now.empty(); --left) {
        outbox& next = now.front();
        now.pop_front();
        if (!now.empty()) fetch_ahead(now.front());
        add_to_batch(next);
    }
    send_batch();
    now.clear_and_dispose([this](outbox* rest) { add_to_backlog(*rest); });
}

void sender::send_slice() {
    const auto count = std::min<std::size_t>(turn_.slice_time() / time_per_send, backlog_.size());
    for (std::size_t i = 0; i < count; ++i)
        if (backlog_[i] != nullptr) fetch_ahead(*backlog_[i]);
    for (std::size_t i = 0; i < count; ++i) {
        outbox* const next = backlog_.front();
        backlog_.pop_front();
        if (next == nullptr) continue;
        next->backlog_entry_ = nullptr;
        add_to_batch(*next);
    }
    send_batch();
    if (!backlog_.empty()) turn_.at_slice_end(slice_task_);
}

void sender::add_to_batch(outbox& from) {
    if (from.sends_alone() || (from.prepare_send() && !batch_->add(from))) from.flush();
    if (batch_->is_full()) send_batch();
}

void sender::send_batch() {
    const unsigned sends = batch_->size();
    if (sends >= ring_least && has_ring()) {
        probes_.bytes_sent(0, 1);
        is_batching_ = ring_->send(*batch_);
    } else {
        probes_.bytes_sent(0, sends);
        batch_->send_singly();
    }
    batch_->tell();
}

/// The ring may be refused also where it was not at the start (a limit of locked memory, for
/// instance): then sends are made one by one from here on.
bool sender::has_ring() noexcept {
    if (ring_ || !is_batching_) return is_batching_;
    try {
        ring_ = std::make_unique<ring>();
    } catch (const std::exception&) {
        is_batching_ = false;
    }
    return is_batching_;
}

} // namespace streamld::net
