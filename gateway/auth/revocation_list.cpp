#include "auth/revocation_list.hpp"

#include <utility>

namespace streamld::auth {

namespace {

/// Some backends sign `iat` in milliseconds. Any other time in the distant future counts as none,
/// because no entry could otherwise reject the token.
bool is_issued_before(const grant& allowed, double limit) {
    double issued_at = *allowed.issued_at;
    if (limit >= milliseconds_threshold) return issued_at < limit;
    if (issued_at >= milliseconds_threshold) issued_at /= 1000;
    const std::chrono::duration<double> tomorrow =
        grant::clock::now().time_since_epoch() + std::chrono::days(1);
    return issued_at < limit || issued_at > tomorrow.count();
}

} // namespace

std::size_t revocation_list::set(const std::string& subject, std::optional<double> issued_before) {
    const std::lock_guard lock(mutex_);
    if (!issued_before) {
        entries_.erase(subject);
        return 0;
    }
    entries_[subject] = *issued_before;
    std::size_t revoked = 0;
    for (auto [each, end] = tracked_.equal_range(subject); each != end; ++each) {
        const grant& allowed = *each->second;
        if (is_issued_before(allowed, *issued_before) && !allowed.is_revoked.exchange(true))
            ++revoked;
    }
    return revoked;
}

grant_ptr revocation_list::track(grant_ptr allowed) {
    const grant* const own = allowed.get();
    own->revocation_lease = &lease_end_;
    std::unique_lock lock(mutex_);
    const auto entry = entries_.find(own->subject);
    if (entry != entries_.end() && is_issued_before(*own, entry->second)) own->is_revoked = true;
    const auto position = tracked_.emplace(own->subject, std::move(allowed));
    lock.unlock(); // If the allocation below fails, it calls the deleter.
    const auto untrack = [this, position](const grant*) {
        const std::lock_guard erasing(mutex_);
        tracked_.erase(position);
    };
    return {own, untrack};
}

void revocation_list::renew_lease(time_point read_start, time_point until) {
    const std::lock_guard lock(mutex_);
    if (read_start >= changed_at_) lease_end_ = until;
}

void revocation_list::expire_lease() {
    const std::lock_guard lock(mutex_);
    changed_at_ = std::chrono::steady_clock::now();
    lease_end_ = time_point::min();
    if (on_lease_expiry_) on_lease_expiry_();
}

void revocation_list::on_lease_expiry(std::function<void()> handler) {
    const std::lock_guard lock(mutex_);
    on_lease_expiry_ = std::move(handler);
}

void revocation_list::set_problems(std::vector<revocation_problem> problems) {
    const std::lock_guard lock(mutex_);
    problems_ = std::move(problems);
}

std::vector<revocation_problem> revocation_list::problems() const {
    const std::lock_guard lock(mutex_);
    return problems_;
}

std::set<std::string> revocation_list::subjects() const {
    const std::lock_guard lock(mutex_);
    std::set<std::string> all;
    for (const auto& entry : entries_)
        all.insert(all.end(), entry.first);
    return all;
}

std::size_t revocation_list::size() const {
    const std::lock_guard lock(mutex_);
    return entries_.size();
}

} // namespace streamld::auth
