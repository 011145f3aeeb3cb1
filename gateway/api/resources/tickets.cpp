// POST /tickets

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/credential.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "base/json_string.hpp"

#include <string>

namespace streamld::api {

namespace {

answer_t give_ticket(exchange& request) {
    request.rights = co_await authenticate(request, ticket_rule::never);
    refuse_while_draining(request, "work"); // It may have begun during a wait for keys.
    request.rights.require(auth::right::by_handler, {}); // Any token.
    refuse_conditions(request.request());
    std::string token; // Read here, since the head is gone behind the body.
    if (!request.shared.authenticator.is_open()) {
        const credential shown = find_credential(request);
        if (shown.stands_in == credential::place::proxy)
            throw problem(
                kind::unauthorized,
                "a ticket requires a token; users of an authenticating proxy connect without one"
            );
        token = shown.text;
    }
    co_await require_empty_body(request, "a ticket always has the same permissions as your token");
    net::response answer(201);
    answer.set("Content-Type", "application/json");
    answer.set("Cache-Control", "no-store");
    json_object(answer.body)
        .text("ticket", request.shared.tickets.issue(token))
        .number("expiresIn", auth::tickets::first_use_within.count())
        .close();
    co_return answer;
}

} // namespace

route_list ticket_routes() {
    return {route("POST", "/tickets", right::by_handler, give_ticket)};
}

} // namespace streamld::api
