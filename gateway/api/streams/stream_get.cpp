// GET /streams/{s}

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"

namespace streamld::api {

answer_t get_stream(exchange& request) {
    const auto info = co_await require_stream(request, request.names[0]);
    const auto tag = status_tag(request, info);
    // `"0"` is also the tag of an empty stream that was deleted, whose epoch was another.
    if (info.bounds.head > 0 && is_known_to_client(request.request(), tag))
        co_return not_modified(tag);
    co_return stream_answer(request, 200, info);
}

} // namespace streamld::api
