#include "base/memory_budget.hpp"

#include "base/nothrow.hpp"

#include <boost/asio/post.hpp>
#include <boost/asio/steady_timer.hpp>
#include <boost/scope_exit.hpp>

#include <algorithm>

namespace streamld {

namespace {

constexpr std::chrono::seconds long_memory_wait{1};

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

std::size_t memory_budget::used_by_small_holders() const {
    const std::lock_guard lock(mutex_);
    return small_holder_bytes_;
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
    total_max_ = static_cast<std::int64_t>(total() - expected_bytes_) + bytes;
}

std::size_t memory_budget::total() const noexcept {
    std::size_t bytes = 0;
    for (std::size_t index = 0; shares_capacity(static_cast<memory_use>(index)); ++index)
        bytes += accounts_[index].used;
    return bytes;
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

overdraft_state memory_charge::overdraft_in(
    const memory_budget::account& account, memory_budget::clock::time_point now
) const noexcept {
    using enum overdraft_state;
    if (account.overdraft == 0) return free;
    if (account.overdraft == overdraft_) return own;
    return now - account.overdraft_since >= overdraft_turn ? turn_over : taken;
}

bool memory_charge::try_take(memory_demand demand, const memory_budget::waiter* own) noexcept {
    const auto now = memory_budget::clock::now();
    const std::lock_guard lock(budget_->mutex_);
    memory_budget::account& account = budget_->accounts_[account_of(demand.use)];
    const std::size_t total = budget_->total();
    const memory_state state{
        .capacity = budget_->capacity,
        .total = total,
        .total_max = budget_->total_max_,
        .is_alone = total == bytes_,
        .used = account.used,
        .held = use_ == demand.use ? bytes_ : 0,
        .is_next = account.waiters.empty() || account.waiters.front().get() == own,
        .overdraft = overdraft_in(account, now),
        .overdraft_bytes = account.overdraft_bytes,
    };
    const memory_verdict verdict = decide_memory(demand, state);
    if (!is_granted(verdict)) return false;
    set_locked(demand.use, demand.bytes);
    if (verdict == memory_verdict::takes_overdraft) {
        account.overdraft = overdraft_ = ++budget_->overdrafts_;
        account.overdraft_since = now;
        account.overdraft_bytes = bytes_;
    }
    return true;
}

boost::asio::awaitable<bool> memory_charge::hold(memory_demand demand, wait_limit gives_up) {
    if (try_hold(demand)) co_return true;
    // Work that turns out to be large must not keep the share of small work while it waits.
    const std::size_t outgrown = is_small(use_) && !is_small(demand.use) ? bytes_ : 0;
    memory_charge paused(budget_);
    const std::size_t kept = outgrown + demand.kept;
    cannot_pause_ = counts(kept) && !paused.try_hold({memory_use::paused, kept});
    if (cannot_pause_) co_return false;
    if (outgrown > 0) release();
    const auto loop = co_await boost::asio::this_coro::executor;
    const auto own = std::make_shared<memory_budget::waiter>(loop);
    auto& waiters = budget_->accounts_[account_of(demand.use)].waiters;
    // Work that has begun must not wait for work that cannot start until it has ended.
    const bool goes_first =
        demand.use != memory_use::large_request && use_ == demand.use && has_begun(use_, bytes_);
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
        // The kernel may have received the kept input only now.
        cannot_pause_ = counts(kept) && !paused.try_hold({memory_use::paused, kept, 1});
        if (cannot_pause_ || gives_up(waited)) co_return false;
        if (report && waited >= long_memory_wait) std::exchange(report, nullptr)();
        own->timer.expires_after(overdraft_turn);
        co_await own->timer.async_wait(nothrow);
    }
    co_return true;
}

void memory_charge::expect(std::size_t bytes) noexcept {
    if (budget_ == nullptr) return;
    const std::lock_guard lock(budget_->mutex_);
    budget_->expected_bytes_ -= std::exchange(expected_bytes_, std::min(bytes, bytes_));
    budget_->expected_bytes_ += expected_bytes_;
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
    const auto small_holding = [this](memory_use of, std::size_t held) {
        const bool is_response = of == memory_use::response || of == memory_use::small_page;
        return is_response && held < budget_->large_holder_bytes ? held : 0;
    };
    budget_->small_holder_bytes_ += small_holding(use, bytes) - small_holding(use_, bytes_);
    // Paused input is not part of the total, so it reduces what the last measurement allowed.
    if (use_ == memory_use::paused) budget_->total_max_ += static_cast<std::int64_t>(bytes_);
    if (use == memory_use::paused) budget_->total_max_ -= static_cast<std::int64_t>(bytes);
    budget_->expected_bytes_ -= std::exchange(expected_bytes_, 0);
    before.used -= bytes_;
    budget_->accounts_[account_of(use)].used += bytes;
    if (bytes_ > 0 && (has_ended || bytes < bytes_)) budget_->wake_waiters();
    use_ = use;
    bytes_ = bytes;
}

} // namespace streamld
