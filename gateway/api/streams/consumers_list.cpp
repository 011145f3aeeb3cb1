// GET /streams/{s}/consumers

#include "api/exchange/answers.hpp"
#include "api/exchange/handlers.hpp"
#include "base/json_string.hpp"

#include <algorithm>

namespace streamld::api {

answer_t list_consumers(exchange& request) {
    // The bounds are read first. Otherwise a save and a trim between the two reads would make
    // handled events count as lost.
    const auto info = co_await require_stream(request, request.names[0]);
    const auto consumers =
        co_await request.read(&store::consumer_store::consumers, request.names[0]);

    std::string list = "[";
    for (const auto& each : consumers) {
        if (!request.rights.may_use_consumer(request.names[0], each.consumer)) continue;
        if (list.size() > 1) list += ',';
        const auto lag = std::max<store::offset_t>(0, info.bounds.head - each.offset);
        const auto lost = std::max<store::offset_t>(0, info.bounds.horizon - each.offset);
        json_object(list)
            .text("consumer", each.consumer)
            .number("offset", each.offset)
            .number("lag", lag)
            .number("lost", lost)
            .close();
    }
    list += ']';
    auto answer = json_answer(200);
    json_object(answer.body).text("stream", info.stream).raw("consumers", list).close();
    co_return answer;
}

} // namespace streamld::api
