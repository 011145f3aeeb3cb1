// PUT /streams/{s}/lease lets a writer that sends separate requests show that it is alive.

#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"
#include "api/exchange/unused_body.hpp"
#include "api/publish/publication.hpp"

namespace streamld::api {

answer_t lease_stream(exchange& request) {
    refuse_conditions(request.request());
    const std::string* const ttl = request.query.find("ttl");
    // An owner matters only for the leases that a gateway renews.
    const store::lease_request lease{
        .stream = request.names[0], .owner = 1, .remaining = read_ttl(ttl != nullptr ? *ttl : "")};
    co_await require_empty_body(request, "specify the duration as ?ttl=SECONDS");
    co_await request.shared.engine.lease_stream(lease, request.deadline());
    co_return net::response(204);
}

} // namespace streamld::api
