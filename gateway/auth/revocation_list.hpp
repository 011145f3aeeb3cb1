#pragma once
// The entries of --revocations, and the grants in use that a later entry could revoke. An entry
// marks only the grants of its own user, and connections notice the mark as they notice an expiry.
// The entries are trusted only for a lease, which each read of their stream renews. Without it, the
// tracked grants receive no data, so a backlog cannot overtake the entries of the same outage.
// Owned by the authenticator, and must outlive the grants that it tracks. Any thread.

#include "auth/grant.hpp"
#include "base/problem_type.hpp"

#include <atomic>
#include <cstddef>
#include <functional>
#include <map>
#include <mutex>
#include <optional>
#include <set>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::auth {

/// A Unix time from this value on was meant as milliseconds: the year 2001, not the year 33658.
inline constexpr double milliseconds_threshold = 1e12;

/// `outdated` means that the entries were loaded, but the last read of the stream failed.
enum class revocation_state { loading, current, outdated };

/// A setting or entry that cannot do what its author meant. The texts name no user.
struct revocation_problem {
    problem_type type;
    std::string description;
    std::string remedy;

    friend bool operator==(const revocation_problem&, const revocation_problem&) = default;
};

class revocation_list {
public:
    using time_point = std::chrono::steady_clock::time_point;

    /// Rejects the user's credentials that were issued before this time, in Unix seconds. Without
    /// a time, it removes the entry, but revoked grants stay revoked. Returns the number of grants
    /// that this call has revoked.
    std::size_t set(const std::string& subject, std::optional<double> issued_before);

    /// Returns the same grant, which is revoked now or as soon as an entry rejects it. The list
    /// tracks it for as long as a copy of the result exists. The grant must have `issued_at`.
    [[nodiscard]] grant_ptr track(grant_ptr allowed);

    /// Call this after the entries of a read have been set. It has no effect if expire_lease() was
    /// called since `read_start`.
    void renew_lease(time_point read_start, time_point until);

    /// Reports that the stream has changed, and calls the handler of on_lease_expiry().
    void expire_lease();
    void on_lease_expiry(std::function<void()> handler);

    void set_problems(std::vector<revocation_problem> problems);
    [[nodiscard]] std::vector<revocation_problem> problems() const;

    [[nodiscard]] std::set<std::string> subjects() const;
    [[nodiscard]] std::size_t size() const;

    std::atomic<revocation_state> state{revocation_state::loading};

private:
    std::atomic<time_point> lease_end_{time_point::min()};
    mutable std::mutex mutex_;
    time_point changed_at_;
    std::function<void()> on_lease_expiry_;
    std::vector<revocation_problem> problems_;
    // Both are by subject. They are trees, because requests would have to wait for a rehash.
    std::map<std::string, double> entries_;
    std::multimap<std::string_view, grant_ptr> tracked_;
};

} // namespace streamld::auth
