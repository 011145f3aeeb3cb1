#pragma once
// Who may do what (docs/reference/authentication.md): the one place that decides it. Pure; any
// thread.

#include "auth/grant.hpp"

#include <string>
#include <string_view>

namespace streamld::auth {

enum class decision {
    allowed,
    unauthorized, // The client needs a valid token: 401.
    forbidden,    // The token does not grant it: 403.
};

/// `shown` is null if no valid token was shown; ask only if tokens are wanted at all. An
/// empty `stream` asks whether there is any stream with which it may do that.
[[nodiscard]] decision decide(const grant* shown, right needed, std::string_view stream) noexcept;

/// True if one part of the grant allows both this consumer and the right to the stream.
[[nodiscard]] bool may_use_consumer(
    const grant& shown, right needed, std::string_view stream, std::string_view consumer
) noexcept;

/// The metrics add up all tenants, so a user must be allowed to read every stream.
[[nodiscard]] bool may_see_totals(const grant& shown) noexcept;

/// True if the metrics and the status may report this consumer. A monitoring token needs no
/// `consumers` list, because the list would also let it move the offsets.
[[nodiscard]] bool may_monitor_consumer(
    const grant& shown, std::string_view stream, std::string_view consumer
) noexcept;

/// Stands for all names that begin so: a right to it is a right to each of them.
[[nodiscard]] std::string any_name_with(std::string_view prefix);

/// Explains to a client why its token is refused. `authentic` is the token's grant, or null if the
/// token could not be verified. The text reveals nothing about the gateway's keys or settings.
[[nodiscard]] std::string_view token_rejection(const grant* authentic) noexcept;

} // namespace streamld::auth
