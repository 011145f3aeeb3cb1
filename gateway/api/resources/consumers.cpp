// The consumers of a stream, and their saved offsets.

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/http/problem.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/saved_offsets.hpp"
#include "api/resources/resources.hpp"
#include "base/json_string.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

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

constexpr std::size_t offset_body_bytes_max = 4096;

answer_t save_consumer(exchange& request) {
    const bool may_rewind = request.query.flag("rewind");
    if (may_rewind) request.rights.require(auth::right::admin, request.names[0]);
    request.rights.require_consumer(request.names[0], request.names[1]);
    refuse_conditions(request.request());
    co_await read_body(request, offset_body_bytes_max);
    const offset_to_save wanted = read_offset_body(request.http->body());
    const offset_outcome outcome =
        co_await save_offset(request.shard, request.names[0], request.names[1], wanted);
    if (const auto* gap = std::get_if<read_signal>(&outcome)) co_return gap_response(*gap, false);
    auto saved = std::get<store::save_outcome>(outcome);
    // The save has checked the epoch and the head, and has changed nothing in this case.
    if (may_rewind && saved.offset > wanted.offset) {
        const store::consumer_offset lower{request.names[1], wanted.offset};
        co_await request.shared.engine.rewind_consumer(request.names[0], lower, request.deadline());
        saved.offset = wanted.offset;
    }

    auto answer = json_answer(200);
    json_object(answer.body)
        .number("offset", saved.offset)
        .boolean("advanced", saved.advanced)
        .close();
    co_return answer;
}

answer_t forget_consumer(exchange& request) {
    request.rights.require_consumer(request.names[0], request.names[1], auth::right::admin);
    refuse_conditions(request.request());
    co_await request.shared.engine.forget_consumer(
        request.names[0], request.names[1], request.deadline()
    );
    co_return net::response(204);
}

} // namespace

route_list consumer_routes() {
    return {
        route("GET", "/streams/{s}/consumers", right::subscribe, list_consumers),
        route("GET", "/streams/{s}/consumers/{c}", right::subscribe, get_consumer),
        route("PUT", "/streams/{s}/consumers/{c}", right::subscribe, save_consumer)
            .with_query({"rewind"}),
        route("DELETE", "/streams/{s}/consumers/{c}", right::admin, forget_consumer),
    };
}

} // namespace streamld::api
