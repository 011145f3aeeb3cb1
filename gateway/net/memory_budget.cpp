#include "net/memory_budget.hpp"

#include "net/wire.hpp"

#include <boost/asio/post.hpp>
#include <boost/scope_exit.hpp>

#include <algorithm>

namespace streamld::net {

struct memory_pool::waiter {
    std::size_t bytes;
    boost::asio::io_context& loop;
    wakeup* woken; // Used only on `loop`. Null after the wait.
    bool is_served = false;
};

std::size_t memory_pool::cost_of(std::size_t bytes) const noexcept {
    return std::min(bytes * copies_, capacity_);
}

bool memory_pool::try_take(std::size_t bytes, std::size_t ceiling, bool skips_queue) noexcept {
    const std::lock_guard lock(mutex_);
    if (used_ + bytes > ceiling || !(skips_queue || waiters_.empty())) return false;
    used_ += bytes;
    return true;
}

void memory_pool::give_back(std::size_t bytes) noexcept {
    const std::lock_guard lock(mutex_);
    used_ -= bytes;
    serve_waiters();
}

void memory_pool::serve_waiters() noexcept {
    for (; !waiters_.empty() && used_ + waiters_.front()->bytes <= capacity_;
         waiters_.pop_front()) {
        const std::shared_ptr<waiter> next = waiters_.front();
        used_ += next->bytes;
        next->is_served = true;
        boost::asio::post(next->loop, [next] {
            if (next->woken != nullptr) next->woken->notify();
        });
    }
}

bool memory_reservation::try_resize(
    std::size_t bytes, std::size_t ceiling, bool skips_queue
) noexcept {
    if (bytes > bytes_ && !pool_->try_take(bytes - bytes_, ceiling, skips_queue)) return false;
    bytes_ = std::max(bytes_, bytes);
    return true;
}

bool memory_reservation::try_grow(
    memory_use use, std::size_t bytes, std::size_t bytes_max
) noexcept {
    const bool is_small = bytes <= small_bytes_max;
    const bool is_response = use == memory_use::response;
    if (is_small && (is_response || (bytes_ > 0 && pool_ == budget_->large_requests))) return true;
    memory_pool* const pool = is_response ? budget_->responses
                              : is_small  ? budget_->small_requests
                                          : budget_->large_requests;
    if (pool == nullptr) return true;
    if (pool != pool_) release();
    pool_ = pool;
    if (!is_small && bytes_max > bytes) {
        if (try_resize(pool->cost_of(bytes), pool->capacity_ - pool->largest_, false)) return true;
        bytes = bytes_max;
    }
    // A response that has begun must get the chance to finish.
    return try_resize(pool->cost_of(bytes), pool->capacity_, is_response && bytes_ > 0);
}

bool memory_reservation::try_reserve_spare(std::size_t bytes) noexcept {
    if (budget_ == nullptr) return true;
    pool_ = budget_->large_requests;
    return try_resize(bytes, pool_->capacity_ - pool_->largest_, false);
}

bool memory_reservation::try_add(std::size_t bytes) noexcept {
    return bytes_ == 0 ||
           try_resize(std::min(bytes_ + bytes, pool_->capacity_), pool_->capacity_, true);
}

boost::asio::awaitable<bool> memory_reservation::reserve(
    memory_use use,
    std::size_t bytes,
    std::size_t bytes_max,
    const connection_context& context,
    std::function<bool(clock::time_point now)> gives_up
) {
    if (try_reserve(use, bytes, bytes_max)) co_return true;
    const std::size_t wanted =
        pool_->cost_of(bytes > small_bytes_max ? std::max(bytes, bytes_max) : bytes);
    wakeup woken(context.shard_turn);
    const auto own = std::make_shared<memory_pool::waiter>(memory_pool::waiter{
        wanted - bytes_, context.shard_turn.loop(), &woken});
    const watchdog::member timer(context.shard_watchdog, [&](clock::time_point now) {
        if (gives_up(now)) woken.notify();
    });
    {
        const std::lock_guard lock(pool_->mutex_);
        pool_->waiters_.push_back(own);
        pool_->serve_waiters();
    }
    {
        BOOST_SCOPE_EXIT_ALL(this, &own) {
            own->woken = nullptr;
            const std::lock_guard lock(pool_->mutex_);
            if (own->is_served) bytes_ += own->bytes;
            if (!own->is_served) pool_->waiters_.remove(own);
            pool_->serve_waiters();
        };
        co_await woken.wait();
    }
    co_return bytes_ >= wanted;
}

piece memory_reservation::attach_to(std::string response) {
    shrink_to(response.size() > small_bytes_max ? response.size() : 0);
    if (is_empty()) return make_piece(std::move(response));
    using reserved_text = std::pair<std::string, memory_reservation>;
    const auto owner = std::make_shared<const reserved_text>(std::move(response), std::move(*this));
    return {owner, owner->first};
}

} // namespace streamld::net
