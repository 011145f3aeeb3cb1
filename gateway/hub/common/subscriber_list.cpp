#include "hub/common/subscriber_list.hpp"

#include "base/fetch_ahead.hpp"

#include <algorithm>

namespace streamld {

namespace {

constexpr std::size_t unsliced_subscribers_max = 32;

// A visit only queues frames, so this many take about as long as one slice of sends. Visiting far
// ahead of the sends lets subscriptions that share a connection share a write.
constexpr std::size_t visits_per_step = 1024;

constexpr std::size_t prefetch_distance = 4;
// A subscription's fields follow its wakeup.
constexpr std::size_t subscription_bytes = 384;
constexpr std::size_t sink_bytes = 128;

} // namespace

subscriber_list::subscriber_list() noexcept
    : task_([](void* self) noexcept { static_cast<subscriber_list*>(self)->visit_some(); }, this) {}

void subscriber_list::add(member& subscriber, const sink& output) {
    subscriber.index_ = entries_.size();
    entries_.push_back({&subscriber, &output});
}

void subscriber_list::remove(member& subscriber) noexcept {
    const entry last = entries_.back();
    entries_[subscriber.index_] = last;
    last.subscriber->index_ = subscriber.index_;
    entries_.pop_back();
    if (begin_ == end_ || end_ <= entries_.size()) return;
    // The pass had yet to visit the last entry, and may be past its new index.
    --end_;
    last.subscriber->notify();
}

void subscriber_list::notify_all() noexcept {
    if (entries_.size() > unsliced_subscribers_max) {
        needs_pass_ = true;
        entries_.front().subscriber->owner().in_slice(task_);
        return;
    }
    for (const entry& each : entries_)
        each.subscriber->notify();
}

void subscriber_list::flush() noexcept {
    while (begin_ < end_ || needs_pass_)
        visit_some();
}

// The direction alternates, so that no subscriber is always served last, and a pass starts with the
// sockets that are still in the CPU caches.
void subscriber_list::start_pass() noexcept {
    needs_pass_ = false;
    is_backward_ = !is_backward_;
    begin_ = 0;
    end_ = entries_.size();
}

void subscriber_list::visit_some() noexcept {
    if (begin_ == end_ && needs_pass_) start_pass();
    for (auto left = std::min(visits_per_step, end_ - begin_); left > 0; --left) {
        if (left > 2 * prefetch_distance) {
            const entry& later = upcoming(2 * prefetch_distance);
            fetch_ahead<subscription_bytes>(later.subscriber);
            fetch_ahead<sink_bytes>(later.output);
            upcoming(prefetch_distance).output->prefetch();
        }
        upcoming(0).subscriber->notify_now();
        is_backward_ ? --end_ : ++begin_;
    }
    if (begin_ < end_ || needs_pass_) entries_.front().subscriber->owner().in_slice(task_);
}

} // namespace streamld
