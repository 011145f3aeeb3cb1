#include "delivery/gzip_queue.hpp"

#include <utility>

namespace streamld {

gzip_queue::gzip_queue(turn& shard_turn, std::function<void(std::string_view)> output)
    : turn_(shard_turn),
      task_([](void* self) noexcept { static_cast<gzip_queue*>(self)->compress_slice(); }, this),
      emptied_(shard_turn), output_(std::move(output)) {}

void gzip_queue::push(net::piece input) {
    if (input.bytes.empty()) return;
    queued_bytes_ += input.bytes.size();
    queued_.push_back(std::move(input));
    turn_.in_background(task_);
}

boost::asio::awaitable<void> gzip_queue::finish() {
    while (!queued_.empty())
        co_await emptied_.wait();
    output_(encoder_.finish());
}

/// Joins small pieces, which would compress poorly on their own, and splits large ones.
std::string gzip_queue::take_slice() {
    std::string slice;
    while (!queued_.empty() && slice.size() < slice_bytes) {
        std::string_view& rest = queued_.front().bytes;
        const std::string_view taken = rest.substr(0, slice_bytes - slice.size());
        slice += taken;
        rest.remove_prefix(taken.size());
        if (rest.empty()) queued_.pop_front();
    }
    queued_bytes_ -= slice.size();
    return slice;
}

void gzip_queue::compress_slice() {
    output_(encoder_.compress(take_slice()));
    if (queued_.empty())
        emptied_.notify();
    else
        turn_.in_background(task_);
}

} // namespace streamld
