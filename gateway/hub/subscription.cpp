#include "hub/subscription.hpp"

#include <algorithm>

namespace streamld {

subscription::subscription(hub& owner, sink& output, transport by)
    : wakeup_(owner.shard_turn()), hub_(owner), transport_(by), output_(output) {
    // A live event costs each subscriber a plain call. The coroutine resumes only for other steps.
    wakeup_.handle_first(
        [](void* self) {
            return static_cast<subscription*>(self)->send_cached() == step::wait_for_more;
        },
        this
    );
    recheck_staleness();
    output_.watch(wakeup_);
    hub_.shard_probes().reader_opened(transport_);
}

subscription::~subscription() {
    count_end(stopped_.value_or(ending::shutdown));
    output_.unwatch(wakeup_);
}

void subscription::stop(ending why) noexcept {
    if (!stopped_) stopped_ = why;
    wakeup_.notify();
}

boost::asio::awaitable<ending> subscription::run() {
    for (;;) {
        const std::optional<ending> ended = co_await advance();
        if (ended) co_return *ended;
        co_await wakeup_.wait();
    }
}

boost::asio::awaitable<std::optional<ending>> subscription::advance() {
    const std::optional<ending> ended = co_await deliver();
    if (ended) count_end(*ended);
    co_return ended;
}

boost::asio::awaitable<void> subscription::wait_for_gate() {
    using namespace std::chrono_literals;
    const auto deadline = std::chrono::steady_clock::now() + hub_.limits().outage_patience;
    for (auto pause = 2ms; blocked_by_sink() == step::wait_for_gate;
         pause = std::min(2 * pause, 500ms)) {
        if (hub_.is_draining() || std::chrono::steady_clock::now() >= deadline)
            co_return stop(ending::store_failed);
        co_await hub_.pause(pause);
    }
}

bool subscription::update_staleness() {
    const std::uint32_t version = hub_.captures_version();
    if (std::exchange(captures_version_, version) != version && output_.reports_staleness()) {
        if (reads_stale_stream()) {
            if (staleness_ == staleness::none) report_staleness(true);
            staleness_ = staleness::stale;
        } else if (staleness_ != staleness::none) {
            staleness_ = staleness::locating_repair;
        }
    }
    if (staleness_ == staleness::delivering_repair && has_reached(repair_end_)) {
        staleness_ = staleness::none;
        report_staleness(false);
    }
    // A drain must not wait for the store.
    if (staleness_ == staleness::locating_repair && hub_.is_draining())
        staleness_ = staleness::stale;
    return staleness_ == staleness::locating_repair;
}

/// A repair commits its events before the status changes, but the hub can learn of them later. Only
/// a new read of the head is certain to include them. Concurrent subscribers share that read.
boost::asio::awaitable<void> subscription::locate_repair() {
    constexpr std::chrono::milliseconds retry_pause{250};
    try {
        repair_end_ = co_await read_head();
        staleness_ = staleness::delivering_repair;
        co_return;
    } catch (const store::error&) {
        // The store's observer logs the failure, and the delivery loop tries again.
    }
    co_await hub_.pause(retry_pause);
}

void subscription::count_end(ending why) noexcept {
    if (!has_ended_) hub_.shard_probes().reader_ended(transport_, why);
    has_ended_ = true;
}

} // namespace streamld
