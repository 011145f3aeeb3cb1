#include "auth/authenticator.hpp"

#include "auth/digest.hpp"
#include "auth/policy.hpp"

#include <utility>

namespace streamld::auth {

authenticator::authenticator(const settings& given)
    : is_open_(!given.are_given()),
      revocations_(given.revocations.empty() ? nullptr : std::make_unique<revocation_list>()),
      current_(std::make_shared<const credentials>(given)) {}

template <class Verify>
grant_ptr authenticator::find_or_verify(const std::string& cache_key, const Verify& verify) {
    std::unique_lock lock(mutex_);
    const std::uint64_t key_version = current_->key_version();
    if (std::exchange(cached_key_version_, key_version) != key_version) cache_.clear();
    if (const auto cached = cache_.find(cache_key); cached != cache_.end()) {
        if (cached->second->holds_at(grant::clock::now())) return cached->second;
        cache_.erase(cached);
    }
    const auto used = current_;
    lock.unlock(); // Verification is slow.
    grant_ptr allowed = verify(*used);
    if (!allowed) return nullptr;
    lock.lock();
    if (used == current_ && key_version == cached_key_version_) {
        if (cache_.size() >= cache_entries_max) cache_.clear();
        cache_.emplace(cache_key, allowed);
    }
    return allowed;
}

grant_ptr authenticator::identify(std::string_view token, rejection* rejected, digest_memo* memo) {
    const auto verify = [&](const credentials& known) {
        return check_revocations(known.identify(token, rejected), rejected);
    };
    if (memo != nullptr) return find_or_verify(memo->digest_of(token), verify);
    return find_or_verify(sha256(token), verify);
}

grant_ptr authenticator::identify_proxy_user(
    std::string_view name, const grant* earlier, rejection& rejected
) {
    if (revocations_) {
        // Each request has its own time of issue, so it cannot use a cached grant.
        const std::chrono::duration<double> now = grant::clock::now().time_since_epoch();
        const double arrival =
            earlier != nullptr ? earlier->issued_at.value_or(now.count()) : now.count();
        return check_revocations(current()->identify_proxy_user(name, arrival), &rejected);
    }
    // The key is longer than a token's, so that a token cannot select a user's entry.
    return find_or_verify(sha256(name) + 'u', [&](const credentials& known) {
        return check_revocations(known.identify_proxy_user(name), &rejected);
    });
}

grant_ptr authenticator::check_revocations(grant_ptr allowed, rejection* rejected) {
    if (!allowed || !allowed->is_user) return allowed;
    const bool ignores_entries = !ignored_revocations().empty();
    if (!revocations_ && !ignores_entries) return allowed;
    rejection result;
    if (ignores_entries || revocations_->state == revocation_state::loading) {
        result.detail = "the gateway cannot verify credentials at the moment; retry later";
        result.reason = ignores_entries ? "the gateway does not apply the store's revocations"
                                        : "the revocations are not loaded yet";
        result.is_temporary = true;
    } else {
        grant_ptr tracked = revocations_->track(std::move(allowed));
        if (!tracked->is_revoked) return tracked;
        result.detail = token_rejection(tracked.get());
        result.reason = "--revocations has an entry for the user '" + tracked->subject + "'";
    }
    if (rejected != nullptr) *rejected = std::move(result);
    return nullptr;
}

std::shared_ptr<const credentials> authenticator::current() const {
    const std::lock_guard lock(mutex_);
    return current_;
}

std::vector<std::string> authenticator::reload(const settings& given) {
    std::vector<std::string> faults;
    if (is_open() || !given.are_given()) return faults;
    const auto before = current();
    const auto newer = std::make_shared<const credentials>(given, *before, faults);
    replace(newer);
    before->revoke_what_is_gone(*newer);
    return faults;
}

void authenticator::set_ignored_revocations(std::string stream) {
    const bool ends_connections = !stream.empty();
    {
        const std::lock_guard lock(mutex_);
        ignored_revocations_ = std::move(stream);
    }
    if (!ends_connections) return;
    const auto before = current();
    before->end_connections();
    static_cast<void>(reload(before->configuration())); // An invalid file keeps its content.
}

std::string authenticator::ignored_revocations() const {
    const std::lock_guard lock(mutex_);
    return ignored_revocations_;
}

void authenticator::set_file_keys(std::vector<jwt_key> keys) {
    replace(std::make_shared<const credentials>(*current(), std::move(keys)));
}

void authenticator::replace(std::shared_ptr<const credentials> newer) {
    const std::lock_guard lock(mutex_);
    current_.swap(newer);
    cache_.clear();
}

} // namespace streamld::auth
