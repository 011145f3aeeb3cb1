#include "auth/authenticator.hpp"

#include "auth/digest.hpp"
#include "auth/policy.hpp"

#include <utility>

namespace streamld::auth {

authenticator::authenticator(credential_files files)
    : is_open_(!files.are_given()), files_(std::move(files)),
      current_(std::make_shared<const credentials>(files_)) {}

grant_ptr authenticator::identify(std::string_view token, std::string_view* rejection) {
    std::string digest = sha256(token);
    std::shared_ptr<const credentials> asked;
    {
        const std::lock_guard lock{mutex_};
        const auto known = known_.find(digest);
        if (known != known_.end()) {
            if (known->second->holds_at(grant::clock::now())) return known->second;
            known_.erase(known);
        }
        asked = current_;
    }
    grant_ptr allowed = asked->verify(token); // Slow, so the others do not wait for it.
    if (!allowed || !allowed->holds_at(grant::clock::now())) {
        if (rejection != nullptr) *rejection = token_rejection(allowed.get());
        return nullptr;
    }
    const std::lock_guard lock{mutex_};
    if (asked == current_) { // Else the answer is from before reload().
        if (known_.size() >= known_max) known_.clear();
        known_.emplace(std::move(digest), allowed);
    }
    return allowed;
}

std::vector<std::string> authenticator::unusable_keys() {
    const std::lock_guard lock{mutex_};
    return current_->unusable_keys();
}

std::vector<std::string> authenticator::reload() {
    return reload(files_);
}

std::vector<std::string> authenticator::reload(credential_files files) {
    std::vector<std::string> faults;
    if (is_open() || !files.are_given()) return faults;
    files_ = std::move(files);
    std::shared_ptr<const credentials> before;
    {
        const std::lock_guard lock{mutex_};
        before = current_;
    }
    auto newer = std::make_shared<const credentials>(files_, *before, faults);
    {
        const std::lock_guard lock{mutex_};
        current_ = newer;
        known_.clear();
    }
    before->revoke_what_is_gone(*newer);
    return faults;
}

} // namespace streamld::auth
