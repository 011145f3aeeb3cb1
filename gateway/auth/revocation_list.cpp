#include "auth/revocation_list.hpp"

#include <utility>

namespace streamld::auth {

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
        if (*allowed.issued_at < *issued_before && !allowed.is_revoked.exchange(true)) ++revoked;
    }
    return revoked;
}

grant_ptr revocation_list::track(grant_ptr allowed) {
    const grant* const own = allowed.get();
    std::unique_lock lock(mutex_);
    const auto entry = entries_.find(own->subject);
    if (entry != entries_.end() && *own->issued_at < entry->second) own->is_revoked = true;
    const auto position = tracked_.emplace(own->subject, std::move(allowed));
    lock.unlock(); // If the allocation below fails, it calls the deleter.
    const auto untrack = [this, position](const grant*) {
        const std::lock_guard erasing(mutex_);
        tracked_.erase(position);
    };
    return {own, untrack};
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
