// PUT /streams/{s}/consumers/{c}

#include "api/streams/consumer_save.hpp"

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"
#include "api/http/problem.hpp"
#include "base/json_string.hpp"
#include "base/text_file.hpp"
#include "encoding/json_members.hpp"
#include "store/common/json_text.hpp"

namespace streamld::api {

namespace {

constexpr std::size_t body_bytes_max = 4096;

} // namespace

store::offset_t read_offset_body(std::string_view body) {
    body = without_byte_order_mark(body);
    const auto check = store::check_json(body, store::json_depth_max);
    if (!check || !check.is_object)
        throw problem(kind::invalid_payload, "the body must be {\"offset\":<number>}");
    const auto members = read_members(body);
    if (!members || members->size() != 1 || members->front().name != "offset")
        throw problem(
            kind::invalid_payload, "the body must be {\"offset\":<number>} with no other fields"
        );
    const auto offset = parse_offset(members->front().raw);
    if (!offset)
        throw problem(
            kind::invalid_cursor, "`offset` must be an integer from 0 to 9007199254740991"
        );
    return *offset;
}

answer_t save_consumer(exchange& request) {
    request.rights.require_consumer(request.names[0], request.names[1]);
    refuse_conditions(request.request());
    co_await read_body(request, body_bytes_max);
    const auto& body = request.http->body();
    const auto offset = read_offset_body(body);
    auto& engine = request.shared.engine;
    const auto saved =
        co_await engine.save_offset(request.names[0], request.names[1], offset, request.deadline());

    auto answer = json_answer(200);
    json_object(answer.body)
        .number("offset", saved.offset)
        .boolean("advanced", saved.advanced)
        .close();
    co_return answer;
}

} // namespace streamld::api
