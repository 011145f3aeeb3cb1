// The saved offsets of the consumers of a stream, and the saved positions of those of a pattern.

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "api/read/gap_answer.hpp"
#include "api/read/saved_offsets.hpp"
#include "api/read/saved_positions.hpp"
#include "api/read/subscribe_request.hpp"
#include "base/json_string.hpp"
#include "base/text_file.hpp"
#include "encoding/json_members.hpp"
#include "store/common/json_text.hpp"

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
    const auto info = co_await require_stream(request, stream); // First, as in list_consumers().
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

constexpr std::size_t consumer_body_bytes_max = 4096;

answer_t save_consumer(exchange& request) {
    const bool may_rewind = request.query.flag("rewind");
    if (may_rewind) request.rights.require(auth::right::admin, request.names[0]);
    request.rights.require_consumer(request.names[0], request.names[1]);
    refuse_conditions(request.request());
    co_await read_body(request, consumer_body_bytes_max);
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

std::string requested_pattern(const parameters& query) {
    if (!names_pattern(query))
        throw problem(
            kind::invalid_parameter,
            "`match` or `prefix` is required, such as match=orders.*; the consumers of one stream "
            "are at /streams/{stream}/consumers"
        );
    return consumer_pattern(read_name_pattern(query));
}

store::pattern_consumer named_consumer(const exchange& request, auth::right needed) {
    store::pattern_consumer named{requested_pattern(request.query), request.names[0]};
    request.rights.require(needed, named.pattern);
    request.rights.require_consumer(named.pattern, named.consumer, needed);
    return named;
}

std::string read_position_body(std::string_view body) {
    body = without_byte_order_mark(body);
    const auto check = store::check_json(body, store::json_depth_max);
    const auto members = check && check.is_object ? read_members(body) : std::nullopt;
    if (members && members->size() == 1 && members->front().name == "position")
        if (auto position = string_value(members->front().raw)) return std::move(*position);
    throw problem(
        kind::invalid_payload, R"(the body must be {"position":"<position>"} with no other fields)"
    );
}

answer_t get_pattern_consumer(exchange& request) {
    const auto named = named_consumer(request, auth::right::subscribe);
    const std::string saved = co_await request.read(load_position, named.pattern, named.consumer);
    auto answer = json_answer(200);
    json_object(answer.body)
        .text("consumer", named.consumer)
        .text("match", named.pattern)
        .text("position", saved.empty() ? "0" : saved)
        .close();
    co_return answer;
}

answer_t save_pattern_consumer(exchange& request) {
    const bool may_rewind = request.query.flag("rewind");
    auto wanted = named_consumer(request, auth::right::subscribe);
    if (may_rewind) request.rights.require(auth::right::admin, wanted.pattern);
    refuse_conditions(request.request());
    co_await read_body(request, consumer_body_bytes_max);
    wanted.position = read_position_body(request.http->body());
    const auto saved =
        co_await save_position(request.shard, wanted, request.deadline(), may_rewind);
    auto answer = json_answer(200);
    json_object(answer.body)
        .text("position", saved.position)
        .boolean("advanced", saved.has_advanced)
        .close();
    co_return answer;
}

answer_t forget_pattern_consumer(exchange& request) {
    const auto named = named_consumer(request, auth::right::admin);
    refuse_conditions(request.request());
    store::consumer_store& engine = request.shared.engine;
    const store::deadline_t deadline = request.deadline();
    for (bool is_deleted = false; !is_deleted;) {
        const std::string saved =
            co_await request.read(load_position, named.pattern, named.consumer);
        if (saved.empty()) break;
        is_deleted = co_await engine.save_pattern_consumer(named, saved, deadline);
    }
    co_return net::response(204);
}

answer_t list_pattern_consumers(exchange& request) {
    const std::string pattern = requested_pattern(request.query);
    request.rights.require(auth::right::subscribe, pattern);
    const std::size_t limit = list_limit(request.query, "consumers");
    const std::string* const after = request.query.find("after");
    if (after != nullptr && !store::is_valid_name(*after))
        throw problem(kind::invalid_name, "`after` must be the name of a consumer");
    // A space is the lowest character that a name can have.
    std::string from = after == nullptr ? "" : *after + ' ';
    std::string list;
    for (std::size_t count = 0; count < limit;) {
        const auto found =
            co_await request.read(&store::consumer_store::pattern_consumers, pattern, from, 1000U);
        if (found.empty()) break;
        from = found.back().consumer + ' ';
        for (const store::pattern_consumer& one : found) {
            if (count == limit || !request.rights.may_use_consumer(pattern, one.consumer)) continue;
            if (count++ > 0) list += ',';
            json_object(list).text("consumer", one.consumer).text("position", one.position).close();
        }
    }
    auto answer = json_answer(200);
    json_object(answer.body).text("match", pattern).raw("consumers", '[' + list + ']').close();
    co_return answer;
}

} // namespace

route_list consumer_routes() {
    return {
        route("GET", "/streams/{s}/consumers", right::subscribe, list_consumers),
        route("GET", "/streams/{s}/consumers/{c}", right::subscribe, get_consumer),
        route("PUT", "/streams/{s}/consumers/{c}", right::subscribe, save_consumer)
            .with_query({"rewind"}),
        route("DELETE", "/streams/{s}/consumers/{c}", right::admin, forget_consumer),
        route("GET", "/consumers", right::subscribe, list_pattern_consumers)
            .with_query({"match", "prefix", "after", "limit"}),
        route("GET", "/consumers/{c}", right::subscribe, get_pattern_consumer)
            .with_query({"match", "prefix"}),
        route("PUT", "/consumers/{c}", right::subscribe, save_pattern_consumer)
            .with_query({"match", "prefix", "rewind"}),
        route("DELETE", "/consumers/{c}", right::admin, forget_pattern_consumer)
            .with_query({"match", "prefix"}),
    };
}

} // namespace streamld::api
