#include "auth/policy.hpp"

#include <algorithm>

namespace streamld::auth {

namespace {

bool any_covers(const std::vector<std::string>& patterns, std::string_view name) noexcept {
    if (name.empty()) return !patterns.empty();
    return std::any_of(patterns.begin(), patterns.end(), [name](const std::string& pattern) {
        return covers(pattern, name);
    });
}

bool is_granted(const grant& shown, right needed, std::string_view stream) noexcept {
    switch (needed) {
    case right::publish:
        return any_covers(shown.publish, stream);
    case right::subscribe:
        return any_covers(shown.subscribe, stream);
    case right::admin:
        return shown.is_admin && any_covers(shown.publish, stream);
    case right::public_:
    case right::by_handler:
        return true;
    }
    return false;
}

} // namespace

decision decide(const grant* shown, right needed, std::string_view stream) noexcept {
    if (needed == right::public_) return decision::allowed;
    if (shown == nullptr) return decision::unauthorized;
    return is_granted(*shown, needed, stream) ? decision::allowed : decision::forbidden;
}

bool may_use_consumer(const grant& shown, std::string_view consumer) noexcept {
    return !shown.consumers || any_covers(*shown.consumers, consumer);
}

std::string_view token_rejection(const grant* authentic) noexcept {
    if (authentic == nullptr) return "the token is invalid";
    if (authentic->is_revoked) return "the token was revoked, or its permissions changed";
    if (grant::clock::now() >= authentic->until) return "the token has expired";
    return "the token is not valid yet";
}

// Patterns are UTF-8, which has no such byte: only a `*` at their end can cover it.
std::string any_name_with(std::string_view prefix) {
    return std::string(prefix) + '\xff';
}

} // namespace streamld::auth
