#include "net/http2/response_body.hpp"

#include "net/http2/connection.hpp"

#include <algorithm>
#include <nghttp2/nghttp2.h>
#include <string>
#include <utility>

namespace streamld::net::http2 {

response_body::response_body(connection& owner, std::int32_t stream_id) noexcept
    : connection_(owner), stream_id_(stream_id), high_water_(owner.limits().outbox_high_water) {}

void response_body::push(piece whole) {
    if (closed_ || is_complete_ || whole.bytes.empty()) return;
    resume();
    is_blocked_ |= last_push_ - last_progress_ > std::chrono::milliseconds(10);
    pending_bytes_ += whole.bytes.size();
    pieces_.push_back(std::move(whole));
}

void response_body::complete() {
    resume();
    is_complete_ = true;
}

void response_body::resume() {
    last_push_ = connection_.context().shard_turn.now();
    if (is_empty()) last_progress_ = last_push_;
    if (std::exchange(is_deferred_, false))
        nghttp2_session_resume_data(connection_.session(), stream_id_);
    connection_.schedule();
}

void response_body::flush() {
    connection_.flush();
    is_blocked_ = !is_empty();
}

void response_body::unwatch(wakeup& waiting) noexcept {
    watchers_.erase(std::remove(watchers_.begin(), watchers_.end(), &waiting), watchers_.end());
}

void response_body::notify_watchers() noexcept {
    for (wakeup* const each : watchers_)
        each->notify();
}

void response_body::close(ending why) noexcept {
    if (closed_) return;
    closed_ = why;
    pieces_.clear();
    pending_bytes_ = 0;
    notify_watchers();
}

response_body::clock::time_point response_body::stalled_since() const noexcept {
    return !is_empty() || is_complete_ ? last_progress_ : clock::time_point::max();
}

std::optional<response_body::data_frame> response_body::next_frame(std::size_t bytes_max) noexcept {
    is_deferred_ = closed_ || (is_empty() && !is_complete_);
    if (is_deferred_) return std::nullopt;
    return data_frame{
        std::min(pending_bytes_, bytes_max), is_complete_ && pending_bytes_ <= bytes_max};
}

void response_body::move_to(outbox& out, std::size_t bytes) {
    const bool was_ready = is_ready();
    pending_bytes_ -= bytes;
    is_blocked_ &= !is_empty();
    auto next = pieces_.begin();
    for (; next != pieces_.end() && next->bytes.size() <= bytes; ++next) {
        bytes -= next->bytes.size();
        out.push(std::move(*next));
    }
    front_sent_ = bytes + (next == pieces_.begin() ? front_sent_ : 0);
    if (bytes > 0) {
        out.push(piece{next->owner, next->bytes.substr(0, bytes)});
        next->bytes.remove_prefix(bytes);
    }
    pieces_.erase(pieces_.begin(), next);
    constexpr std::size_t idle_capacity_max = 16;
    if (is_empty() && pieces_.capacity() > idle_capacity_max) pieces_.shrink_to_fit();
    last_progress_ = connection_.context().shard_turn.now();
    if (!was_ready && is_ready()) notify_watchers();
}

} // namespace streamld::net::http2
