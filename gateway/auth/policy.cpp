#include "auth/policy.hpp"

#include <algorithm>

namespace streamld::auth {

namespace {

/// An empty name stands for any name.
bool matches_any(const std::vector<std::string>& patterns, std::string_view name) noexcept {
    return name.empty() ? !patterns.empty() : any_covers(patterns, name);
}

bool is_granted(const permissions& part, right needed, std::string_view stream) noexcept {
    switch (needed) {
    case right::publish:
        return matches_any(part.publish, stream);
    case right::subscribe:
        return matches_any(part.subscribe, stream) || (stream.empty() && part.is_subscriber);
    case right::admin:
        return part.is_admin && matches_any(part.publish, stream);
    case right::monitor:
        return !part.is_public && !part.subscribe.empty();
    case right::public_:
    case right::by_handler:
        break;
    }
    return false;
}

} // namespace

decision decide(const grant* shown, right needed, std::string_view stream) noexcept {
    if (needed == right::public_) return decision::allowed;
    if (shown == nullptr) return decision::unauthorized;
    for (const permissions& part : shown->parts)
        if (is_granted(part, needed, stream)) return decision::allowed;
    if (shown->is_anonymous) return decision::unauthorized;
    return needed == right::by_handler ? decision::allowed : decision::forbidden;
}

bool may_use_consumer(
    const grant& shown, right needed, std::string_view stream, std::string_view consumer
) noexcept {
    return std::ranges::any_of(shown.parts, [&](const permissions& part) {
        return is_granted(part, needed, stream) &&
               (part.consumers ? matches_any(*part.consumers, consumer)
                               : is_granted(part, right::admin, stream));
    });
}

bool may_see_totals(const grant& shown) noexcept {
    return !shown.is_user || std::ranges::any_of(shown.parts, [](const permissions& part) {
        return !part.is_public && any_covers(part.subscribe, any_name_with(""));
    });
}

bool may_monitor_consumer(
    const grant& shown, std::string_view stream, std::string_view consumer
) noexcept {
    const auto has_no_list = [stream](const permissions& part) {
        return !part.consumers && is_granted(part, right::subscribe, stream);
    };
    return may_use_consumer(shown, right::subscribe, stream, consumer) ||
           (std::ranges::any_of(shown.parts, has_no_list) && may_see_totals(shown));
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
