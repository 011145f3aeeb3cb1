// DELETE

#include "api/durable/handlers.hpp"
#include "api/durable/stream_state.hpp"
#include "api/exchange/conditions.hpp"

#include <utility>

namespace streamld::api::durable {

answer_t remove_stream(exchange& request) {
    refuse_conditions(request.request());
    const auto state = co_await look_up(request);
    if (!state.bounds.exists) throw no_such_stream();
    store::delete_request removal;
    removal.stream = request.names[0];
    co_await request.shared.engine.delete_stream(std::move(removal), request.deadline());
    co_return net::response(204);
}

} // namespace streamld::api::durable
