#include "hub/hub.hpp"

#include "hub/live/fanout.hpp"

namespace streamld {

hub::hub(store::log_reader& engine, fanout& group, turn& owner, probes& counters, hub_limits limits)
    : turn_(owner), probes_(counters), limits_(std::move(limits)),
      queue(engine, owner, counters, limits_),
      tails(
          group,
          group.add({owner.loop(), follower, stale}, limits_.memory != nullptr),
          tail_cache,
          owner.loop()
      ),
      stale(limits_.mirrored, group, tails, feed_cache, [this] { notify_feeds(); }),
      losses(engine, limits_, stale.captures()) {}

void hub::notify_feeds() noexcept {
    if (feeds_ != nullptr) feeds_->notify_all();
}

void hub::expire_caches(std::chrono::steady_clock::time_point now) noexcept {
    // An event stays cached for one to two intervals; see docs/operations/retention.md.
    constexpr std::chrono::seconds interval{4};
    allowance.expire(now);
    reads.expire_read_ahead();
    if (now < next_expiry_) return;
    next_expiry_ = now + interval;
    tail_cache.expire();
    feed_cache.expire();
}

void hub::begin_drain() {
    is_draining_ = true;
    notify_feeds();
    tails.for_each(&stream_tail::notify_all);
    pauses_.end_all();
}

boost::asio::awaitable<void> hub::close() {
    begin_drain();
    co_await queue.close();
    reads.forget_running_pages(); // This releases the pages that were read ahead.
    if (feeds_ != nullptr) feeds_->close();
}

} // namespace streamld
