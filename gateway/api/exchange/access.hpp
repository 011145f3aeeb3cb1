#pragma once
// What a request or a connection may do, by the credential it has shown
// (docs/reference/authentication.md). On an open gateway everything. A value; lives where the
// request or the connection does.

#include "auth/grant.hpp"
#include "auth/tickets.hpp"
#include "metrics/probes.hpp"

#include <optional>
#include <string_view>

namespace streamld::api {

struct exchange;

class access {
public:
    /// Of an open gateway.
    access() = default;

    /// Null: nothing was shown, so nothing may be done yet.
    explicit access(auth::grant_ptr allowed, auth::seat place = {});

    /// A credential was shown, or none is asked for.
    [[nodiscard]] bool is_known() const noexcept { return is_open_ || allowed_ != nullptr; }

    /// The client has only the permissions of --anonymous-grant.
    [[nodiscard]] bool is_anonymous() const noexcept { return allowed_ && allowed_->is_anonymous; }

    [[nodiscard]] bool may(auth::right needed, std::string_view stream) const noexcept;

    /// Null if nothing was shown, or on an open gateway.
    [[nodiscard]] const auth::grant_ptr& allowed() const noexcept { return allowed_; }

    /// Throws problem `unauthorized` or `forbidden`. An empty stream: any stream.
    void require(auth::right needed, std::string_view stream) const;

    /// May it use the offset that this consumer has saved in this stream?
    [[nodiscard]] bool may_use_consumer(
        std::string_view stream,
        std::string_view consumer,
        auth::right needed = auth::right::subscribe
    ) const noexcept;

    /// Throws as require() does, which must be called first. An empty name is no consumer's.
    void require_consumer(
        std::string_view stream,
        std::string_view consumer,
        auth::right needed = auth::right::subscribe
    ) const;

    /// Throws problem `unauthorized` if what was shown is over by now.
    void require_current() const;

    /// A connection begins with it: throws problem `unauthorized` if its ticket is another's.
    void take_seat();

    /// Why the connection must end: the token's time is over or it was taken away (expired), or its
    /// ticket is used elsewhere (replaced).
    [[nodiscard]] std::optional<ending> over() const noexcept;

    /// Like over(), for a connection without an end of its own. It must also reconnect when a
    /// reload has changed the grants in the settings.
    [[nodiscard]] std::optional<ending> why_disconnect() const noexcept;

private:
    bool is_open_ = true;
    auth::grant_ptr allowed_;
    auth::seat seat_;
};

/// The kind of request, which decides whether it can use a ticket, and whether it is a reconnect.
enum class ticket_rule { never, event_stream, websocket, resumed_websocket };

/// Checks the credential that find_credential() finds. Throws problem for one that is not valid,
/// or keys_pending, so call it before anything with a lasting effect.
[[nodiscard]] access identify(exchange& request, ticket_rule tickets);

} // namespace streamld::api
