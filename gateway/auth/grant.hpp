#pragma once
// What a client may do, and for how long (docs/reference/authentication.md). Plain values;
// immutable once shared.

#include "base/name_pattern.hpp"

#include <boost/json/value.hpp>

#include <atomic>
#include <chrono>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::auth {

/// What a request needs. `public_`: never a token. `by_handler`: who answers asks for what it
/// needs. `monitor`: `subscribe` for any stream, but not through --anonymous-grant.
enum class right { publish, subscribe, admin, monitor, public_, by_handler };

/// The content of one JSON grant. In the patterns, `*` matches any sequence of characters.
struct permissions {
    std::vector<std::string> publish;
    std::vector<std::string> subscribe;
    // The consumers whose offsets the client may use in the streams above. If absent, it may use
    // all consumers of the streams that it administers, and no others.
    std::optional<std::vector<std::string>> consumers;
    bool is_admin = false;  // For the streams in `publish`.
    bool is_public = false; // From --anonymous-grant.
    // A template has `subscribe` patterns. If they expand to nothing, a pattern is merely empty.
    bool is_subscriber = false;

    friend bool operator==(const permissions&, const permissions&) = default;
};

struct grant {
    using clock = std::chrono::system_clock;

    // One part for each JSON grant that applies. They are never merged, because `admin` and
    // `consumers` apply only to the streams of their own part.
    std::vector<permissions> parts;
    std::string subject;        // The `sub` claim or the proxy's user name.
    std::uint64_t identity = 0; // The same for every grant of one token or proxy user.
    bool is_anonymous = false;  // The client presented no credential.
    bool is_user = false;       // It belongs to a JWT or a proxy's user, not to a static token.
    clock::time_point from = clock::time_point::min();  // Not before (`nbf`).
    clock::time_point until = clock::time_point::max(); // Not at or after (`exp`).
    // In Unix seconds: a JWT's `iat` claim (minus infinity without one), or the arrival of a proxy
    // user's request. Absent if revocations do not apply, as for a static token.
    std::optional<double> issued_at;
    // Set when the operator takes a token away, while connections still hold its grant.
    mutable std::atomic<bool> is_revoked{false};
    // Set when a reload changes the settings that this grant was derived from. May be null.
    std::shared_ptr<const std::atomic<bool>> is_outdated;
    // The end of the lease of the revocation_list that tracks this grant, or null.
    mutable const std::atomic<std::chrono::steady_clock::time_point>* revocation_lease = nullptr;

    /// True if --revocations rejects the grant, or may have an entry that the gateway has not read.
    [[nodiscard]] bool is_suspended() const noexcept {
        // The lease is read first, because grants are revoked before it is renewed.
        return revocation_lease != nullptr &&
               (std::chrono::steady_clock::now() >= revocation_lease->load() || is_revoked);
    }

    [[nodiscard]] bool holds_at(clock::time_point now) const noexcept {
        return now >= from && now < until && !is_revoked.load(std::memory_order_relaxed);
    }

    /// The patterns of all parts, for `&permissions::publish` or `&permissions::subscribe`.
    [[nodiscard]] std::vector<std::string> patterns(std::vector<std::string> permissions::*list
    ) const;
};

using grant_ptr = std::shared_ptr<const grant>;

/// `{"publish":["orders.*"],"subscribe":["*"],"consumers":["billing"],"admin":false}`; a member
/// that is absent grants nothing. Throws
/// std::invalid_argument, whose text names the member and never a value.
[[nodiscard]] permissions read_permissions(const boost::json::value& json);

using streamld::covers;

} // namespace streamld::auth
