// GET /consumers, and GET, PUT and DELETE /consumers/{c}: the consumers of a pattern.

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/http/problem.hpp"
#include "api/read/saved_positions.hpp"
#include "api/read/subscribe_request.hpp"
#include "api/resources/resources.hpp"
#include "base/json_string.hpp"
#include "base/text_file.hpp"
#include "encoding/json_members.hpp"
#include "store/common/json_text.hpp"

namespace streamld::api {

namespace {

constexpr std::size_t position_body_bytes_max = 4096;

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
    co_await read_body(request, position_body_bytes_max);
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

route_list pattern_consumer_routes() {
    return {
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
