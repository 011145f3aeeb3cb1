#pragma once
// The entries of --revocations, and the grants in use that a later entry could revoke. An entry
// marks only the grants of its own user, and connections notice the mark as they notice an expiry.
// Owned by the authenticator, and must outlive the grants that it tracks. Any thread.

#include "auth/grant.hpp"

#include <atomic>
#include <cstddef>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>

namespace streamld::auth {

/// `outdated` means that the entries were loaded, but the last read of the stream failed.
enum class revocation_state { loading, current, outdated };

class revocation_list {
public:
    /// Rejects the user's credentials that were issued before this time, in Unix seconds. Without
    /// a time, it removes the entry, but revoked grants stay revoked. Returns the number of grants
    /// that this call has revoked.
    std::size_t set(const std::string& subject, std::optional<double> issued_before);

    /// Returns the same grant, which is revoked now or as soon as an entry rejects it. The list
    /// tracks it for as long as a copy of the result exists. The grant must have `issued_at`.
    [[nodiscard]] grant_ptr track(grant_ptr allowed);

    [[nodiscard]] std::set<std::string> subjects() const;
    [[nodiscard]] std::size_t size() const;

    std::atomic<revocation_state> state{revocation_state::loading};

private:
    mutable std::mutex mutex_;
    // Both are by subject. They are trees, because requests would have to wait for a rehash.
    std::map<std::string, double> entries_;
    std::multimap<std::string_view, grant_ptr> tracked_;
};

} // namespace streamld::auth
