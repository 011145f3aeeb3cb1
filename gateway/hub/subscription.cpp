#include "hub/subscription.hpp"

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

void subscription::count_end(ending why) noexcept {
    if (!has_ended_) hub_.shard_probes().reader_ended(transport_, why);
    has_ended_ = true;
}

} // namespace streamld
