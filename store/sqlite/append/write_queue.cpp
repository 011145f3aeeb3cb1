#include "store/sqlite/append/write_queue.hpp"

#include <utility>

namespace streamld::store::sqlite {

namespace {

constexpr std::chrono::milliseconds late_interval{20};

} // namespace

std::pair<std::size_t, std::size_t> apply_group(const write_group& members, write_transaction& tx) {
    const auto now = std::chrono::steady_clock::now();
    std::pair<std::size_t, std::size_t> size;
    for (pending_write* const member : members) {
        member->deadline() > now ? member->apply(tx) : member->expire();
        size = {size.first + member->events(), size.second + member->bytes()};
    }
    return size;
}

void settle_group(const write_group& members, const std::exception_ptr& fault) noexcept {
    const answers_together batch;
    for (pending_write* const member : members)
        member->settle(fault);
}

// ---------------------------------------------------------------- any thread

// Even a write over the limit of bytes may wait if it waits alone.
bool write_queue::is_full(std::size_t more_bytes) const noexcept {
    return writes_.size() >= limits_.waiting_appends_max ||
           (!writes_.empty() && bytes_ + more_bytes > limits_.waiting_bytes_max);
}

[[gnu::flatten]] void write_queue::push(pending_write& next) {
    std::exception_ptr refusal;
    bool is_awaited = false;
    {
        const std::lock_guard lock(mutex_);
        if (is_closed_) {
            refusal = std::make_exception_ptr(error(errc::closed));
        } else if (is_full(next.bytes())) {
            refusal = std::make_exception_ptr(too_many_waiting());
        } else {
            bytes_ += next.bytes();
            writes_.push_back(&next);
            note_size();
            is_awaited = writes_.size() >= awaited_;
        }
    }
    if (refusal) next.settle(refusal);
    if (is_awaited) changed_.notify_one();
}

void write_queue::push(std::shared_ptr<session> own) {
    bool is_refused = false;
    {
        const std::lock_guard lock(mutex_);
        is_refused = is_closed_;
        if (!is_refused) sessions_.push_back(own);
    }
    if (is_refused) {
        own->entered.fail(std::make_exception_ptr(error(errc::closed)));
    } else {
        changed_.notify_one();
    }
}

void write_queue::close() {
    {
        const std::lock_guard lock(mutex_);
        is_closed_ = true;
    }
    changed_.notify_all();
}

void write_queue::note_size() noexcept {
    size_.store(writes_.size(), std::memory_order_relaxed);
}

// ---------------------------------------------------------------- the writer's thread

bool write_queue::wait(std::chrono::milliseconds at_most) {
    std::unique_lock lock(mutex_);
    return changed_.wait_for(lock, at_most, [this] { return has_work(); });
}

void write_queue::gather(const past_group& last) {
    std::unique_lock lock(mutex_);
    changed_.wait(lock, [this] { return has_work(); });
    const auto is_enough = [this] {
        return is_closed_ || !sessions_.empty() || writes_.size() >= awaited_;
    };
    gathering more(last, std::chrono::steady_clock::now());
    awaited_ = last.size;
    while (!is_enough()) {
        const auto step = more.next_wait(writes_.size(), std::chrono::steady_clock::now());
        if (!step) break;
        changed_.wait_for(lock, *step, is_enough);
    }
    awaited_ = 1;
}

void write_queue::grow(deadline_t::duration time) {
    std::unique_lock lock(mutex_);
    if (!writes_.empty()) changed_.wait_for(lock, time, [this] { return is_closed_; });
}

write_group write_queue::take_group() {
    write_group taken;
    std::size_t events = 0;
    std::size_t bytes = 0;
    const std::lock_guard lock(mutex_);
    while (!writes_.empty()) {
        pending_write* const next = writes_.front();
        events += next->events();
        bytes += next->bytes();
        const bool is_too_much = events > limits_.group_events_max || bytes > group_bytes_max;
        if (is_too_much && !taken.empty()) break;
        bytes_ -= next->bytes();
        taken.push_back(next);
        writes_.pop_front();
    }
    note_size();
    return taken;
}

std::shared_ptr<session> write_queue::take_session() {
    const std::lock_guard lock(mutex_);
    if (sessions_.empty()) return nullptr;
    auto own = std::move(sessions_.front());
    sessions_.pop_front();
    return own;
}

void write_queue::refuse_late() {
    const auto now = std::chrono::steady_clock::now();
    if (now - looked_for_late_ < late_interval) return;
    looked_for_late_ = now;
    write_group late_writes;
    std::vector<std::shared_ptr<session>> late_sessions;
    {
        const std::lock_guard lock(mutex_);
        for (auto& next : writes_) {
            if (next->deadline() > now) continue;
            bytes_ -= next->bytes();
            late_writes.push_back(std::exchange(next, nullptr));
        }
        std::erase(writes_, nullptr);
        note_size();
        for (auto& own : sessions_)
            if (own->deadline() <= now) late_sessions.push_back(std::move(own));
        std::erase(sessions_, nullptr);
    }
    const auto fault = std::make_exception_ptr(too_late());
    settle_group(late_writes, fault);
    for (const auto& own : late_sessions)
        own->entered.fail(fault);
}

bool write_queue::is_finished() const {
    const std::lock_guard lock(mutex_);
    return is_closed_ && writes_.empty() && sessions_.empty();
}

} // namespace streamld::store::sqlite
