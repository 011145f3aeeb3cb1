// DELETE /streams/{s}

#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"

#include <utility>

namespace streamld::api {

answer_t delete_stream(exchange& request) {
    store::delete_request wanted;
    wanted.stream = request.names[0];
    wanted.guard_consumers = is_guarding_consumers(request);
    auto condition = read_head_condition(request.request());
    wanted.expected_head = co_await choose_expected_head(request, std::move(condition));
    co_await request.here.engine.delete_stream(std::move(wanted), request.deadline());
    co_return net::response(204);
}

} // namespace streamld::api
