#include "api/durable/append_queues.hpp"

#include <boost/asio/post.hpp>

#include <utility>

namespace streamld::api::durable {

namespace {

// Of one commit, unless its first append is larger by itself.
constexpr std::size_t commit_events_max = 1024;
constexpr std::size_t commit_bytes_max = std::size_t{1} << 20;

} // namespace

void wake(const waiting_ptr& one) {
    boost::asio::post(one->home, [one] {
        if (one->bell != nullptr) one->bell->notify();
    });
}

bool append_queues::join(const std::string& stream, waiting_ptr one) {
    const std::lock_guard lock(mutex_);
    auto& queue = queues_[stream];
    queue.push_back(std::move(one));
    return queue.size() == 1;
}

std::vector<waiting_ptr> append_queues::take(const std::string& stream) {
    const std::lock_guard lock(mutex_);
    auto& queue = queues_.at(stream);
    std::vector<waiting_ptr> taken;
    std::size_t events = 0;
    std::size_t bytes = 0;
    for (const auto& one : queue) {
        events += one->order.append.events.size();
        bytes += one->payload_bytes;
        if (!taken.empty() && (events > commit_events_max || bytes > commit_bytes_max)) break;
        taken.push_back(one);
    }
    queue.erase(queue.begin() + 1, queue.begin() + std::ssize(taken));
    return taken;
}

void append_queues::leave(const std::string& stream, const waiting_ptr& one) {
    const std::lock_guard lock(mutex_);
    const auto found = queues_.find(stream);
    if (found == queues_.end()) return;
    auto& queue = found->second;
    const bool was_first = queue.front() == one;
    std::erase(queue, one);
    if (queue.empty())
        queues_.erase(found);
    else if (was_first)
        wake(queue.front());
}

} // namespace streamld::api::durable
