#include "base/memory_budget.hpp"

#include "base/nothrow.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/scope_exit.hpp>

#include <algorithm>

namespace streamld {

namespace {

constexpr std::chrono::milliseconds overdraft_turn{100};
constexpr std::chrono::seconds long_memory_wait{1};
constexpr std::size_t short_batch_bytes_max = std::size_t{512} << 10U;

constexpr std::size_t account_of(memory_use use) noexcept {
    return static_cast<std::size_t>(use);
}

} // namespace

struct memory_budget::waiter {
    explicit waiter(const boost::asio::any_io_executor& loop) : timer(loop) {}

    boost::asio::steady_timer timer;
    const clock::time_point since = clock::now();
    std::atomic<bool> is_woken{false};
};

std::size_t memory_budget::used(memory_use use) const {
    const std::lock_guard lock(mutex_);
    return accounts_[account_of(use)].used;
}

std::size_t memory_budget::spare_bytes() const {
    const std::lock_guard lock(mutex_);
    const auto most =
        std::clamp<std::int64_t>(total_max_, 0, static_cast<std::int64_t>(capacity / 4));
    return std::max(static_cast<std::size_t>(most), total()) - total();
}

bool memory_budget::has_long_wait() const {
    const std::lock_guard lock(mutex_);
    return std::ranges::any_of(accounts_, [](const account& each) {
        return !each.waiters.empty() &&
               clock::now() - each.waiters.front()->since > long_memory_wait;
    });
}

void memory_budget::set_free_bytes(std::int64_t bytes) {
    const std::lock_guard lock(mutex_);
    total_max_ = static_cast<std::int64_t>(total()) + bytes;
}

std::size_t memory_budget::total() const noexcept {
    using enum memory_use;
    return accounts_[account_of(small_request)].used + accounts_[account_of(large_request)].used +
           accounts_[account_of(response)].used;
}

std::size_t memory_budget::capacity_for(memory_use use) const noexcept {
    if (use == memory_use::window) return capacity / 4;
    return capacity - std::min(total() - accounts_[account_of(use)].used, capacity / 4 * 3);
}

/// Wakes the first waiter of each use, which wakes the next one when it leaves.
void memory_budget::wake_waiters() noexcept {
    for (const account& each : accounts_) {
        if (each.waiters.empty() || each.waiters.front()->is_woken.exchange(true)) continue;
        const std::shared_ptr<waiter>& first = each.waiters.front();
        boost::asio::post(first->timer.get_executor(), [first] {
            first->is_woken = false;
            first->timer.cancel();
        });
    }
}

bool memory_charge::try_take(memory_demand demand, const memory_budget::waiter* own) noexcept {
    using enum memory_use;
    const std::lock_guard lock(budget_->mutex_);
    memory_budget::account& account = budget_->accounts_[account_of(demand.use)];
    const auto take = [&] {
        set_locked(demand.use, demand.bytes);
        return true;
    };
    const std::size_t held = use_ == demand.use ? bytes_ : 0;
    const bool is_alone = demand.use != window && budget_->total() == bytes_;
    if (demand.bytes + demand.copies <= held || is_alone) return take();
    const std::size_t growth = demand.bytes + demand.copies - held;
    if (demand.use != small_request &&
        std::cmp_greater(budget_->total() + growth, budget_->total_max_))
        return false;
    if (account.used == held || (overdraft_ != 0 && overdraft_ == account.overdraft)) return take();
    if (demand.use == response && demand.bytes <= small_bytes_max) return take();

    const bool has_begun = demand.use == large_request || held > small_bytes_max;
    const bool is_next = account.waiters.empty() || account.waiters.front().get() == own;
    const std::size_t capacity = budget_->capacity_for(demand.use);
    if (account.used + growth <= capacity) return (is_next || has_begun) && take();
    const std::size_t extended = capacity + budget_->capacity / 8;
    const bool is_short = demand.use == large_request && demand.bytes <= short_batch_bytes_max;
    if (is_short && account.used >= extended &&
        account.used - account.overdraft_bytes + growth <= extended)
        return take();
    if (!is_next || !has_begun) return false;

    const auto now = memory_budget::clock::now();
    const bool may_take_over =
        now - account.overdraft_since >= overdraft_turn && account.used < extended;
    if (account.overdraft != 0 && !may_take_over) return false;
    take();
    account.overdraft = overdraft_ = ++budget_->overdrafts_;
    account.overdraft_since = now;
    account.overdraft_bytes = bytes_;
    return true;
}

boost::asio::awaitable<bool> memory_charge::hold(memory_demand demand, wait_limit gives_up) {
    if (try_hold(demand)) co_return true;
    const auto loop = co_await boost::asio::this_coro::executor;
    const auto own = std::make_shared<memory_budget::waiter>(loop);
    auto& waiters = budget_->accounts_[account_of(demand.use)].waiters;
    // Work that has begun must not wait for work that cannot start until it has ended.
    const bool goes_first = demand.use != memory_use::large_request && bytes_ > small_bytes_max;
    std::unique_lock lock(budget_->mutex_);
    const auto place = waiters.insert(goes_first ? waiters.begin() : waiters.end(), own);
    lock.unlock();
    BOOST_SCOPE_EXIT_ALL(this, &waiters, place) {
        const std::lock_guard leaving(budget_->mutex_);
        waiters.erase(place);
        budget_->wake_waiters();
    };
    for (auto report = budget_->report_long_wait_; !try_take(demand, own.get());) {
        const auto waited = memory_budget::clock::now() - own->since;
        if (gives_up(waited)) co_return false;
        if (report && waited >= long_memory_wait) std::exchange(report, nullptr)();
        own->timer.expires_after(overdraft_turn);
        co_await own->timer.async_wait(nothrow);
    }
    co_return true;
}

void memory_charge::set(memory_use use, std::size_t bytes) noexcept {
    if (budget_ == nullptr || bytes + bytes_ == 0) return;
    const std::lock_guard lock(budget_->mutex_);
    set_locked(use, bytes);
}

void memory_charge::set_locked(memory_use use, std::size_t bytes) noexcept {
    memory_budget::account& before = budget_->accounts_[account_of(use_)];
    const bool has_ended = use != use_ || bytes == 0;
    if (overdraft_ != 0 && before.overdraft == overdraft_)
        before.overdraft_bytes = has_ended ? 0 : bytes;
    if (has_ended && before.overdraft == std::exchange(overdraft_, 0)) before.overdraft = 0;
    before.used -= bytes_;
    budget_->accounts_[account_of(use)].used += bytes;
    if (bytes_ > 0 && (has_ended || bytes < bytes_)) budget_->wake_waiters();
    use_ = use;
    bytes_ = bytes;
}

} // namespace streamld
