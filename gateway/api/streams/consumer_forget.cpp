// streams/ has the requests about streams, events and consumers that are answered at once, each
// noun and verb in a file of its own.
//
// DELETE /streams/{s}/consumers/{c}

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"

namespace streamld::api {

answer_t forget_consumer(exchange& request) {
    request.rights.require_consumer(request.names[0], request.names[1], auth::right::admin);
    refuse_conditions(request.request());
    co_await request.shared.engine.forget_consumer(
        request.names[0], request.names[1], request.deadline()
    );
    co_return net::response(204);
}

} // namespace streamld::api
