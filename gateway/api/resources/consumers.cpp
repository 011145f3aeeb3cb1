// PUT /streams/{s}/consumers/{c}

#include "api/resources/consumers.hpp"

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"
#include "api/http/problem.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/subscribe_request.hpp"
#include "base/json_string.hpp"
#include "base/text_file.hpp"
#include "encoding/json_members.hpp"
#include "store/common/json_text.hpp"

namespace streamld::api {

namespace {

constexpr std::size_t body_bytes_max = 4096;

} // namespace

offset_to_save read_offset_body(std::string_view body) {
    body = without_byte_order_mark(body);
    const auto check = store::check_json(body, store::json_depth_max);
    if (!check || !check.is_object)
        throw problem(kind::invalid_payload, "the body must be {\"offset\":<number>}");
    constexpr auto form = "the body must have the field `offset`, and no other field than `epoch`";
    const auto members = read_members(body);
    if (!members) throw problem(kind::invalid_payload, form);
    std::optional<std::string_view> number;
    std::string epoch;
    for (const json_member& member : *members) {
        if (member.name == "offset")
            number = member.raw;
        else if (member.name == "epoch")
            epoch = read_epoch(string_value(member.raw).value_or(""));
        else
            throw problem(kind::invalid_payload, form);
    }
    if (!number) throw problem(kind::invalid_payload, form);
    const auto offset = parse_offset(*number);
    if (!offset)
        throw problem(
            kind::invalid_cursor, "`offset` must be an integer from 0 to 9007199254740991"
        );
    return {*offset, std::move(epoch)};
}

answer_t save_consumer(exchange& request) {
    const bool may_rewind = request.query.flag("rewind");
    if (may_rewind) request.rights.require(auth::right::admin, request.names[0]);
    request.rights.require_consumer(request.names[0], request.names[1]);
    refuse_conditions(request.request());
    co_await read_body(request, body_bytes_max);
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

} // namespace streamld::api
