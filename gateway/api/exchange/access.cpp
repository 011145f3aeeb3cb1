#include "api/exchange/access.hpp"

#include "api/exchange/credential.hpp"
#include "api/exchange/exchange.hpp"
#include "api/http/problem.hpp"
#include "auth/authenticator.hpp"
#include "auth/digest.hpp"
#include "auth/policy.hpp"
#include "base/name_set.hpp"
#include "base/wakeup.hpp"
#include "base/watchdog.hpp"
#include "store/common/encoding.hpp"

#include <utility>

namespace streamld::api {

namespace {

/// A connection that says where it was goes on with its ticket; any other would be a second one. An
/// event stream says it in the header, which a copied URL does not have.
bool is_return(const exchange& request, ticket_rule rule) {
    if (rule != ticket_rule::event_stream) return rule == ticket_rule::resumed_websocket;
    const auto header = request.header("Last-Event-ID");
    return header && !header->empty();
}

problem invalid_token(std::string_view rejection) {
    problem refusal(kind::unauthorized, std::string(rejection));
    refusal.with_bearer_error("invalid_token");
    return refusal;
}

problem ended_rights(ending why, const auth::grant* allowed) {
    if (why == ending::replaced) return invalid_token("the ticket is in use by another connection");
    return invalid_token(auth::token_rejection(allowed));
}

problem no_ticket() {
    return {
        kind::unauthorized,
        "the ticket is invalid, expired or already used; a ticket opens one SSE or WebSocket "
        "connection and must first be used within 30 seconds; request a new one with POST "
        "/tickets"};
}

/// The token was shown, and is not enough.
problem forbidden(std::string detail) {
    problem refusal(kind::forbidden, std::move(detail));
    refusal.with_bearer_error("insufficient_scope");
    return refusal;
}

std::string missing_permission(auth::right needed, std::string_view stream) {
    const std::string scope = stream.empty() ? "at least one stream" : quote_input(stream);
    if (needed == auth::right::admin)
        return "the token needs both the `admin` and the `publish` permission for " + scope;
    const std::string name = needed == auth::right::publish ? "publish" : "subscribe";
    return "the token needs the `" + name + "` permission for " + scope;
}

problem token_required(bool is_anonymous, std::string_view stream) {
    const std::string advice = "; send it as `Authorization: Bearer <token>`";
    if (!is_anonymous) return {kind::unauthorized, "a token is required" + advice};
    const std::string subject = stream.empty() ? "" : " for " + quote_input(stream);
    return problem(kind::unauthorized, "this request" + subject + " requires a token" + advice)
        .with_anonymous_access();
}

/// Returns true if `fetch` has taken a fetch of keys that may make the token valid. Otherwise, it
/// throws if the gateway cannot verify the token at the moment.
bool awaits_keys(const auth::rejection& rejected, auth::pending_fetch* fetch) {
    if (rejected.fetch.source && fetch != nullptr) {
        *fetch = rejected.fetch;
        return true;
    }
    if (rejected.is_temporary)
        throw problem(kind::store_unavailable, std::string(rejected.detail))
            .with_log_reason("token not verified: " + rejected.reason);
    return false;
}

access by_ticket(
    const exchange& request, const std::string& ticket, ticket_rule rule, auth::pending_fetch* fetch
) {
    if (rule == ticket_rule::never)
        throw no_ticket().with_log_reason("ticket rejected: it is only for SSE and WebSocket");
    auto shown = request.shared.tickets.show(ticket, is_return(request, rule));
    if (shown.allowed) return access(std::move(shown.allowed), std::move(shown.place));
    if (awaits_keys(shown.rejected, fetch)) return access(nullptr);
    throw no_ticket().with_log_reason("ticket rejected: " + shown.rejected.reason);
}

access by_token(
    const exchange& request, const credential& shown, ticket_rule rule, auth::pending_fetch* fetch
) {
    auth::rejection rejected;
    // For a waiting subscriber, a copy of the token would only cost memory.
    auto* const memo = request.needed == auth::right::publish ? request.last_token : nullptr;
    if (auto allowed = request.shared.authenticator.identify(shown.text, &rejected, memo))
        return access(std::move(allowed));
    if (awaits_keys(rejected, fetch)) return access(nullptr);
    const bool is_websocket =
        rule == ticket_rule::websocket || rule == ticket_rule::resumed_websocket;
    // An old cookie must not keep out whoever will show a token in the first message.
    if (shown.stands_in == credential::place::cookie && is_websocket) {
        request.shard.client_log.refused_message(
            to_string(request.client()), "token rejected: " + rejected.reason
        );
        return access(nullptr);
    }
    throw invalid_token(rejected.detail).with_log_reason("token rejected: " + rejected.reason);
}

access by_proxy_user(const exchange& request, std::string_view name) {
    auth::rejection rejected;
    const auth::grant* const earlier = request.rights.allowed().get();
    if (auto allowed = request.shared.authenticator.identify_proxy_user(name, earlier, rejected))
        return access(std::move(allowed));
    const std::string reason = "user rejected: " + rejected.reason;
    if (rejected.is_temporary)
        throw problem(kind::store_unavailable, std::string(rejected.detail))
            .with_log_reason(reason);
    throw invalid_token("the user's access was revoked").with_log_reason(reason);
}

access without_credential(exchange& request, const credential& shown) {
    auto anonymous = request.shared.authenticator.current()->anonymous();
    request.ignored_credential = shown.ignored;
    if (shown.stands_in == credential::place::anonymous) return access(std::move(anonymous));
    if (anonymous && shown.ignored.empty())
        request.ignored_credential =
            "--anonymous-grant does not apply, because the Host is unknown; set --public-url";
    return access(nullptr);
}

} // namespace

access::access(auth::grant_ptr allowed, auth::seat place)
    : is_open_(false), allowed_(std::move(allowed)), seat_(std::move(place)) {}

bool access::may(auth::right needed, std::string_view stream) const noexcept {
    return is_open_ || auth::decide(allowed_.get(), needed, stream) == auth::decision::allowed;
}

std::string access::fingerprint_for(std::string_view pattern) const {
    if (!allowed_) return {};
    const auto granted = narrow_grant(allowed_->patterns(&auth::permissions::subscribe), pattern);
    if (!granted) return {};
    std::string text;
    for (const std::string& each : granted->patterns())
        text.append(each) += '\0';
    return store::to_hex(auth::sha256(text).substr(0, 8));
}

void access::require(auth::right needed, std::string_view stream) const {
    if (is_open_) return;
    if (const auto why = why_ended(); why && why != ending::reconfigured)
        throw ended_rights(*why, allowed_.get());
    switch (auth::decide(allowed_.get(), needed, stream)) {
    case auth::decision::allowed:
        return;
    case auth::decision::unauthorized:
        throw token_required(is_anonymous(), stream);
    case auth::decision::forbidden:
        throw forbidden(missing_permission(needed, stream));
    }
}

bool access::may_use_consumer(
    std::string_view stream, std::string_view consumer, auth::right needed
) const noexcept {
    return is_open_ || (allowed_ && auth::may_use_consumer(*allowed_, needed, stream, consumer));
}

void access::require_consumer(
    std::string_view stream, std::string_view consumer, auth::right needed
) const {
    if (consumer.empty() || may_use_consumer(stream, consumer, needed)) return;
    if (is_anonymous()) throw token_required(true, stream);
    throw forbidden(
        "the token's `consumers` permission does not include the consumer " +
        quote_input(consumer) + "; add the name to that list, which is empty by default"
    );
}

bool access::may_monitor_consumer(std::string_view stream, std::string_view consumer)
    const noexcept {
    return is_open_ || (allowed_ && auth::may_monitor_consumer(*allowed_, stream, consumer));
}

void access::require_totals() const {
    if (is_open_ || auth::may_see_totals(*allowed_)) return;
    throw forbidden("the metrics cover all streams, so they need a token from the token file, or "
                    "the `subscribe` permission for `*`");
}

void access::take_seat() {
    if (!seat_.take()) throw no_ticket();
}

std::optional<ending> access::why_ended() const noexcept {
    if (is_open_ || !allowed_) return std::nullopt;
    if (!allowed_->holds_at(auth::grant::clock::now())) return ending::expired;
    if (!seat_.is_ours()) return ending::replaced;
    if (allowed_->is_outdated && allowed_->is_outdated->load(std::memory_order_relaxed))
        return ending::reconfigured;
    return std::nullopt;
}

access identify(exchange& request, ticket_rule tickets, auth::pending_fetch* fetch) {
    using place = credential::place;
    if (request.shared.authenticator.is_open()) return {};
    const credential shown = find_credential(request);
    if (shown.stands_in == place::nowhere || shown.stands_in == place::anonymous)
        return without_credential(request, shown);
    if (shown.stands_in == place::proxy) return by_proxy_user(request, shown.text);
    if (shown.stands_in == place::ticket) return by_ticket(request, shown.text, tickets, fetch);
    return by_token(request, shown, tickets, fetch);
}

void reauthorize(exchange& request) {
    const auto why = request.rights.why_ended();
    if (!why) return;
    if (why != ending::reconfigured) throw ended_rights(*why, request.rights.allowed().get());
    request.rights = identify(request, ticket_rule::never);
    request.rights.require(request.needed, request.stream());
}

// The wait is rare, so it polls with the shard's watchdog, and the fetching thread needs no
// reference to a shard.
boost::asio::awaitable<void> wait_for_keys(shard_services& shard, auth::pending_fetch fetch) {
    const auto deadline = watchdog::clock::now() + std::chrono::seconds(3);
    wakeup finished(shard.turn);
    const watchdog::member poll(shard.watchdog, [&](watchdog::clock::time_point now) {
        if (now >= deadline || fetch.source->has_finished(fetch.number)) finished.notify();
    });
    co_await finished.wait();
}

boost::asio::awaitable<access> authenticate(exchange& request, ticket_rule tickets) {
    auth::pending_fetch fetch;
    access rights = identify(request, tickets, &fetch);
    if (!fetch.source) co_return rights;
    co_await wait_for_keys(request.shard, std::move(fetch));
    co_return identify(request, tickets);
}

} // namespace streamld::api
