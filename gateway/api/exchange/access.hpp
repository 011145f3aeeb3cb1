#pragma once
// What a request or a connection may do, by the credential it has shown
// (docs/reference/authentication.md). On an open gateway everything. A value; lives where the
// request or the connection does.

#include "auth/grant.hpp"
#include "auth/remote_keys.hpp"
#include "auth/tickets.hpp"
#include "metrics/probes.hpp"

#include <boost/asio/awaitable.hpp>

#include <optional>
#include <string>
#include <string_view>

namespace streamld::api {

struct exchange;
struct shard_services;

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

    /// Identifies the streams of a pattern that the client may read, so that it can notice when
    /// they change. Empty if it may read all of them.
    [[nodiscard]] std::string fingerprint_for(std::string_view pattern) const;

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

    /// See auth::may_monitor_consumer().
    [[nodiscard]] bool
    may_monitor_consumer(std::string_view stream, std::string_view consumer) const noexcept;

    /// Throws problem `forbidden` unless auth::may_see_totals(). Call require() first.
    void require_totals() const;

    /// A connection begins with it: throws problem `unauthorized` if its ticket is another's.
    void take_seat();

    /// Why these rights have ended: the token has expired or was revoked (`expired`), its ticket is
    /// in use elsewhere (`replaced`), or a reload has changed the grants (`reconfigured`). Every
    /// request or connection that waits must test this.
    [[nodiscard]] std::optional<ending> why_ended() const noexcept;

private:
    bool is_open_ = true;
    auth::grant_ptr allowed_;
    auth::seat seat_;
};

/// The kind of request, which decides whether it can use a ticket, and whether it is a reconnect.
enum class ticket_rule { never, event_stream, websocket, resumed_websocket };

/// Checks the credential that find_credential() finds, and throws problem if it is not valid. If a
/// running fetch of keys may make it valid, `fetch` receives that one, and the result grants
/// nothing.
[[nodiscard]] access
identify(exchange& request, ticket_rule tickets, auth::pending_fetch* fetch = nullptr);

/// Call this after a wait, and before the response starts. Throws problem if the request's rights
/// have ended. After a reload, it identifies the client again, and throws only if it lacks the
/// right.
void reauthorize(exchange& request);

/// A token can have a key that its provider has only just published. This waits for the fetch of
/// the keys, for at most three seconds.
boost::asio::awaitable<void> wait_for_keys(shard_services& shard, auth::pending_fetch fetch);

/// Like identify(), but waits once for keys that are being fetched.
boost::asio::awaitable<access> authenticate(exchange& request, ticket_rule tickets);

} // namespace streamld::api
