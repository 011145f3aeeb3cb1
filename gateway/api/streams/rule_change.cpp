// PUT and DELETE of /streams/{s}/retention and of /retention?prefix=P

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"
#include "api/exchange/problem.hpp"
#include "api/streams/rule_json.hpp"
#include "auth/policy.hpp"

#include <utility>

namespace streamld::api {

namespace {

constexpr std::size_t rule_bytes_max = 4096;

/// Admission has judged the right to a stream, but not that to a prefix.
store::retention_scope granted_scope(const exchange& request) {
    if (!request.names.empty()) return {request.names[0], false};
    const auto* const prefix = request.query.find("prefix");
    if (prefix == nullptr)
        throw problem(
            kind::invalid_parameter,
            "`prefix` is missing: how the names of the streams begin, or empty for all streams"
        );
    if (!prefix->empty() && !store::is_valid_key(*prefix))
        throw problem(
            kind::invalid_name, "`prefix` is UTF-8 without control characters, at most 512 bytes"
        );
    if (!request.rights.may(auth::right::admin, auth::any_name_with(*prefix))) {
        problem refusal(
            kind::forbidden,
            "the token does not grant every stream that begins with " + api::quoted(*prefix)
        );
        refusal.with_bearer_error("insufficient_scope");
        throw refusal;
    }
    return {*prefix, true};
}

} // namespace

answer_t set_rule(exchange& request) {
    auto scope = granted_scope(request);
    // Such a rule would be for no stream, and nobody would notice before the disk is full.
    if (scope.is_prefix && scope.name.ends_with('*'))
        throw problem(kind::invalid_parameter, "`prefix` is no pattern; leave out the `*`");
    refuse_conditions(request.request());
    co_await read_body(request, rule_bytes_max);
    retention::sourced_rule wanted;
    wanted.rule = read_rule(std::move(scope), request.connection->body());
    store::retention_rule to_store = wanted.rule;
    co_await request.here.engine.set_rule(std::move(to_store), request.deadline());

    auto answer = json_answer(200);
    append_rule(answer.body, wanted, request.here.rules);
    co_return answer;
}

answer_t remove_rule(exchange& request) {
    auto scope = granted_scope(request);
    refuse_conditions(request.request());
    co_await request.here.engine.remove_rule(std::move(scope), request.deadline());
    co_return net::response(204);
}

} // namespace streamld::api
