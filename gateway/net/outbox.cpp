#include "net/outbox.hpp"

#include "net/tls_stream.hpp"

#include <algorithm>
#include <array>
#include <cerrno>
#include <poll.h>
#include <string>
#include <sys/socket.h>
#include <sys/uio.h>
#include <utility>

namespace streamld::net {

namespace asio = boost::asio;

namespace {

// Pieces in one gather write; the kernel's own limit (IOV_MAX) is 1024.
constexpr std::size_t gather_max = 512;

// So many sent pieces may stand in front of the unsent ones before the vector is tidied.
constexpr std::size_t sent_pieces_max = 256;

// Room for so many is kept while nothing waits: a live event then costs no allocation.
constexpr std::size_t kept_pieces_max = 2;

bool would_block(int error) noexcept {
    return error == EAGAIN || error == EWOULDBLOCK;
}

} // namespace

outbox::outbox(asio::ip::tcp::socket& socket, sender& owner, std::size_t high_water)
    : socket_(socket), sender_(owner), high_water_(high_water), last_push_(clock::now()) {}

outbox::~outbox() {
    if (waiting_) *waiting_ = nullptr;
    if (backlog_entry_ != nullptr) *backlog_entry_ = nullptr;
}

void outbox::push(piece whole) {
    if (is_closed() || whole.bytes.empty()) return;
    if (!is_linked()) last_push_ = sender_.push_time();
    if (pending_bytes_ == 0) last_progress_ = last_push_;
    if (is_chunked_ && !is_in_chunk_) open_chunk();
    pending_bytes_ += whole.bytes.size();
    if (sender_.is_pacing() && !waiting_) wait_for_socket();
    if (!waiting_) sender_.add(*this);
    const bool has_neighbour = pieces_.size() > (is_in_chunk_ ? chunk_at_ : 0);
    if (has_neighbour && pieces_.back().owner && pieces_.back().owner == whole.owner) {
        auto& last = pieces_.back().bytes;
        if (last.data() + last.size() == whole.bytes.data()) {
            last = {last.data(), last.size() + whole.bytes.size()};
            return;
        }
    }
    pieces_.push_back(std::move(whole));
}

void outbox::open_chunk() {
    is_in_chunk_ = true;
    chunk_at_ = pieces_.size();
    before_chunk_ = pending_bytes_;
}

void outbox::close_chunk() {
    if (!std::exchange(is_in_chunk_, false)) return;
    const std::size_t at = chunk_at_;
    const std::size_t bytes = pending_bytes_ - before_chunk_;
    shared_chunks& chunks = sender_.chunks();
    if (at + 1 == pieces_.size() && bytes <= shared_chunks::copied_bytes_max) {
        piece& text = pieces_[at];
        text = chunks.whole(text);
        pending_bytes_ = before_chunk_ + text.bytes.size();
        return;
    }
    piece size_line = chunks.size_line(bytes);
    pending_bytes_ += size_line.bytes.size() + shared_chunks::end_of_chunk.size();
    pieces_.insert(pieces_.begin() + static_cast<std::ptrdiff_t>(at), std::move(size_line));
    pieces_.push_back(piece{nullptr, shared_chunks::end_of_chunk});
}

void outbox::end_chunks() {
    if (!is_chunked_) return;
    close_chunk();
    is_chunked_ = false;
    push(piece{nullptr, shared_chunks::last_chunk});
}

void outbox::flush() {
    if (!wants_to_send()) return;
    const bool was_ready = is_ready();
    send_rest();
    tell_watchers(was_ready);
}

bool outbox::wants_to_send() const noexcept {
    return !is_closed_ && pending_bytes_ > 0 && !waiting_;
}

bool outbox::prepare_send() {
    if (!wants_to_send()) return false;
    if (tls_ == nullptr || !tls_->plan_records(pending_bytes_)) return true;
    pollfd writable{socket(), POLLOUT, 0};
    if (::poll(&writable, 1, 0) != 0) return true;
    wait_for_socket();
    return false;
}

bool outbox::sends_alone() const noexcept {
    return tls_ != nullptr && pending_bytes_ > tls_stream::record_text_max && tls_->has_budget();
}

std::size_t outbox::gather(std::span<iovec> into) noexcept {
    close_chunk();
    const std::size_t unsent = pieces_.size() - front_;
    for (std::size_t i = 0; i < std::min(unsent, into.size()); ++i) {
        const std::string_view bytes = pieces_[front_ + i].bytes;
        into[i] = iovec{const_cast<char*>(bytes.data()), bytes.size()};
    }
    auto& first = into.front();
    first = iovec{static_cast<char*>(first.iov_base) + front_sent_, first.iov_len - front_sent_};
    // With more pieces than a batch takes, flush() makes larger records and fewer writes.
    if (tls_ == nullptr || std::min(unsent, gather_max) > into.size()) return unsent;
    first = tls_->records_of(into.first(std::min(unsent, into.size())));
    return 1;
}

void outbox::sent(int outcome) {
    const bool was_ready = is_ready();
    sender_.shard_probes().bytes_sent(outcome > 0 ? static_cast<std::size_t>(outcome) : 0, 0);
    if (tls_ == nullptr && std::cmp_equal(outcome, pending_bytes_)) {
        drop_all();
    } else {
        take(outcome, -outcome);
        send_rest();
    }
    tell_watchers(was_ready);
}

void outbox::send_rest() {
    while (prepare_send()) {
        const ssize_t outcome = send_once();
        const int failure = errno;
        if (outcome > 0) sender_.shard_probes().bytes_sent(static_cast<std::size_t>(outcome));
        take(outcome, failure);
    }
}

ssize_t outbox::send_once() noexcept {
    std::array<iovec, gather_max> gathered;
    const std::size_t count = std::min(gather(gathered), gather_max);
    const iovec& first = gathered.front();
    if (count == 1) return ::send(socket(), first.iov_base, first.iov_len, send_flags);
    msghdr message{};
    message.msg_iov = gathered.data();
    message.msg_iovlen = count;
    return ::sendmsg(socket(), &message, send_flags);
}

void outbox::take(ssize_t outcome, int failure) {
    if (outcome >= 0) {
        const auto bytes = static_cast<std::size_t>(outcome);
        tls_ == nullptr ? drop_sent(bytes) : take_records(bytes);
    } else if (would_block(failure)) {
        wait_for_socket();
    } else if (failure != EINTR) {
        close(ending::client_left);
    }
}

void outbox::take_records(std::size_t bytes) {
    const std::size_t text = tls_->note_sent(bytes);
    if (tls_->has_failed())
        close(ending::client_left);
    else
        drop_sent(text);
}

void outbox::tell_watchers(bool was_ready) noexcept {
    const bool is_empty = !is_closed_ && pending_bytes_ == 0;
    const bool has_new_room = !was_ready && is_ready();
    if (has_new_room) reply_bytes_ = 0;
    if (has_new_room || (is_empty && awaits_empty_)) notify_watchers();
}

void outbox::drop_sent(std::size_t bytes) noexcept {
    if (bytes == pending_bytes_) return drop_all();
    pending_bytes_ -= bytes;
    last_progress_ = sender_.shard_turn().now();
    front_sent_ += bytes;
    while (front_ < pieces_.size() && front_sent_ >= pieces_[front_].bytes.size()) {
        front_sent_ -= pieces_[front_].bytes.size();
        pieces_[front_++] = {};
    }
    if (front_ >= sent_pieces_max) {
        pieces_.erase(pieces_.begin(), pieces_.begin() + static_cast<std::ptrdiff_t>(front_));
        front_ = 0;
    }
}

void outbox::drop_all() noexcept {
    is_blocked_ = false;
    pending_bytes_ = 0;
    front_ = 0;
    front_sent_ = 0;
    if (pieces_.capacity() <= kept_pieces_max)
        pieces_.clear();
    else
        release_pieces();
}

// No member function returns a small_vector to its internal storage.
void outbox::release_pieces() noexcept {
    std::destroy_at(&pieces_);
    std::construct_at(&pieces_);
}

[[gnu::noinline]] void outbox::wait_for_socket() {
    is_blocked_ = true;
    if (tls_ != nullptr) tls_->count_unsent();
    waiting_ = std::make_shared<outbox*>(this);
    socket_.async_wait(
        asio::ip::tcp::socket::wait_write,
        [link = waiting_](boost::system::error_code) {
            auto* const self = *link;
            if (self == nullptr) return;
            self->waiting_.reset();
            // Also after a cancel, which a deadline of the reading side may have caused.
            self->flush();
        }
    );
}

void outbox::watch(wakeup& waiting) {
    watchers_.push_back(&waiting);
}

void outbox::unwatch(wakeup& waiting) noexcept {
    std::erase(watchers_, &waiting);
    if (watchers_.empty()) std::vector<wakeup*>{}.swap(watchers_);
}

void outbox::notify_watchers() noexcept {
    for (auto* const each : watchers_) {
        each->notify();
    }
}

void outbox::seal(ending why) noexcept {
    if (is_closed()) return;
    is_sealed_ = true;
    why_closed_ = why;
    notify_watchers();
}

void outbox::keep_only_started() noexcept {
    if (pieces_.empty()) return;
    last_progress_ = clock::now();
    // Up to the piece in which the bytes end that have left, or are in a record that has to.
    std::size_t begun = front_sent_ + (tls_ == nullptr ? 0 : tls_->text_under_way());
    auto kept = front_;
    for (; begun > 0; ++kept)
        begun -= std::min(begun, pieces_[kept].bytes.size());
    for (auto at = kept; at < pieces_.size(); ++at) {
        pending_bytes_ -= pieces_[at].bytes.size();
    }
    pieces_.resize(kept);
    if (pending_bytes_ == 0) {
        release_pieces();
        front_ = 0;
    }
}

void outbox::close(ending why) noexcept {
    if (is_closed_) return;
    if (!is_sealed_) why_closed_ = why;
    is_closed_ = true;
    pending_bytes_ = 0;
    front_ = 0;
    front_sent_ = 0;
    is_in_chunk_ = false;
    release_pieces();
    notify_watchers();
}

outbox::clock::time_point outbox::stuck_since() const noexcept {
    return pending_bytes_ == 0 ? clock::time_point::max() : last_progress_;
}

asio::awaitable<bool> outbox::drained() {
    struct watching {
        outbox& box;
        wakeup waiting;

        explicit watching(outbox& watched) : box(watched), waiting(watched.sender_.shard_turn()) {
            box.watch(waiting);
        }

        ~watching() { box.unwatch(waiting); }
    };

    watching here{*this};
    while (!is_closed_ && pending_bytes_ > 0) {
        awaits_empty_ = true;
        co_await here.waiting.wait();
    }
    awaits_empty_ = false;
    co_return !is_closed_;
}

} // namespace streamld::net
