#include "api/exchange/access.hpp"

#include "api/exchange/credential.hpp"
#include "api/exchange/exchange.hpp"
#include "api/exchange/problem.hpp"
#include "api/exchange/subscribe_request.hpp"
#include "auth/authenticator.hpp"
#include "auth/policy.hpp"

#include <algorithm>
#include <span>
#include <utility>

namespace streamld::api {

namespace {

bool names_one_of(std::string_view query, std::span<const std::string_view> names) {
    return std::any_of(names.begin(), names.end(), [query](std::string_view name) {
        const auto value = find_in_query(query, name);
        return value && !value->empty();
    });
}

/// A connection that says where it was goes on with its ticket; any other would be a second one. An
/// event stream says it in the header, which a copied URL does not have.
bool is_return(const exchange& request, ticket_rule rule) {
    const auto query = request.raw_query();
    if (rule == ticket_rule::websocket) return names_one_of(query, start_names);
    const auto header = request.header("Last-Event-ID");
    return header && !header->empty();
}

problem invalid_token(std::string_view rejection) {
    problem refusal(kind::unauthorized, std::string(rejection));
    refusal.with_bearer_error("invalid_token");
    return refusal;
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

access by_ticket(const exchange& request, const std::string& ticket, ticket_rule rule) {
    if (rule == ticket_rule::never) throw no_ticket();
    auto shown = request.here.tickets.show(ticket, is_return(request, rule));
    if (!shown.allowed) throw no_ticket();
    return access(std::move(shown.allowed), std::move(shown.place));
}

} // namespace

access::access(auth::grant_ptr allowed, auth::seat place)
    : is_open_(false), allowed_(std::move(allowed)), seat_(std::move(place)) {}

bool access::may(auth::right needed, std::string_view stream) const noexcept {
    return is_open_ || auth::decide(allowed_.get(), needed, stream) == auth::decision::allowed;
}

void access::require(auth::right needed, std::string_view stream) const {
    if (is_open_) return;
    require_current();
    switch (auth::decide(allowed_.get(), needed, stream)) {
    case auth::decision::allowed:
        return;
    case auth::decision::unauthorized:
        throw problem(
            kind::unauthorized, "a token is required; send it as `Authorization: Bearer <token>`"
        );
    case auth::decision::forbidden:
        throw forbidden(missing_permission(needed, stream));
    }
}

bool access::may_use_consumer(std::string_view consumer) const noexcept {
    return is_open_ || (allowed_ && auth::may_use_consumer(*allowed_, consumer));
}

void access::require_consumer(std::string_view consumer) const {
    if (!consumer.empty() && !may_use_consumer(consumer))
        throw forbidden(
            "the token's `consumers` permission does not include the consumer " +
            quote_input(consumer)
        );
}

void access::require_current() const {
    const auto why = over();
    if (why == ending::replaced) throw invalid_token("the ticket is in use by another connection");
    if (why) throw invalid_token(auth::token_rejection(allowed_.get()));
}

void access::take_seat() {
    if (!seat_.take()) throw no_ticket();
}

std::optional<ending> access::over() const noexcept {
    if (is_open_ || !allowed_) return std::nullopt;
    if (!allowed_->holds_at(auth::grant::clock::now())) return ending::expired;
    if (!seat_.is_ours()) return ending::replaced;
    return std::nullopt;
}

access identify(const exchange& request, ticket_rule tickets) {
    auto& who = request.here.who;
    if (who.is_open()) return {};
    const credential shown = find_credential(request);
    if (shown.stands_in == credential::place::nowhere) return access(nullptr);
    if (shown.stands_in == credential::place::ticket)
        return by_ticket(request, shown.text, tickets);
    std::string_view rejection;
    auto allowed = who.identify(shown.text, &rejection);
    // An old cookie must not keep out whoever will show a token in the first message.
    const bool may_show_another =
        shown.stands_in == credential::place::cookie && tickets == ticket_rule::websocket;
    if (!allowed && !may_show_another) throw invalid_token(rejection);
    return access(std::move(allowed));
}

} // namespace streamld::api
