// GET /streams/{s}/consumers/{c}

#include "api/exchange/answers.hpp"
#include "api/exchange/handlers.hpp"
#include "base/json_string.hpp"

#include <algorithm>

namespace streamld::api {

answer_t get_consumer(exchange& request) {
    const auto& stream = request.names[0];
    const auto& consumer = request.names[1];
    request.rights.require_consumer(stream, consumer);
    // The bounds are read first. Otherwise a save and a trim between the two reads would make
    // handled events count as lost.
    const auto info = co_await require_stream(request, stream);
    const auto offset = co_await request.read(&store::consumer_store::get_offset, stream, consumer);

    const auto head = std::max(info.bounds.head, offset);
    auto answer = json_answer(200);
    json_object body(answer.body);
    body.text("consumer", consumer)
        .text("stream", stream)
        .number("offset", offset)
        .number("head", head);
    body.number("lag", head - offset);
    body.number("lost", std::max<store::offset_t>(0, info.bounds.horizon - offset));
    body.close();
    co_return answer;
}

} // namespace streamld::api
