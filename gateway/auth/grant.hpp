#pragma once
// What a token allows, and how long (docs/reference/authentication.md). Plain values; immutable
// once shared.

#include "base/name_pattern.hpp"

#include <boost/json/value.hpp>

#include <atomic>
#include <chrono>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace streamld::auth {

/// What a request needs. `public_`: never a token. `by_handler`: who answers asks for what it
/// needs.
enum class right { publish, subscribe, admin, public_, by_handler };

struct grant {
    using clock = std::chrono::system_clock;

    std::vector<std::string> publish; // Patterns of stream names; `*` is any run of characters.
    std::vector<std::string> subscribe;
    // Patterns of consumers whose saved offsets it may read, move and (an admin) forget. Absent:
    // anybody's in the streams above.
    std::optional<std::vector<std::string>> consumers;
    std::string subject;   // Whose token it is, where a JWT says it (`sub`); for people to read.
    bool is_admin = false; // May also trim what it may publish to.
    clock::time_point from = clock::time_point::min();  // Not before (`nbf`).
    clock::time_point until = clock::time_point::max(); // Not at or after (`exp`).
    // Set when the operator takes a token away, while connections still hold its grant.
    mutable std::atomic<bool> is_revoked{false};

    [[nodiscard]] bool holds_at(clock::time_point now) const noexcept {
        return now >= from && now < until && !is_revoked.load(std::memory_order_relaxed);
    }
};

using grant_ptr = std::shared_ptr<const grant>;

/// `{"publish":["orders.*"],"subscribe":["*"],"consumers":["billing"],"admin":false}`; a member
/// that is absent grants nothing, but for `consumers`, which is a limit. Throws
/// std::invalid_argument, whose text names the member and never a value.
[[nodiscard]] std::shared_ptr<grant> read_grant(const boost::json::value& json);

using streamld::covers;

} // namespace streamld::auth
