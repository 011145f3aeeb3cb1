// PUT and DELETE of /streams/{s}/retention and of /retention?prefix=P

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/handlers.hpp"
#include "api/streams/rule_json.hpp"
#include "api/streams/rule_preview.hpp"
#include "api/streams/rule_requests.hpp"

#include <utility>

namespace streamld::api {

namespace {

constexpr std::size_t rule_bytes_max = 4096;

} // namespace

answer_t set_rule(exchange& request) {
    auto scope = settable_scope(request);
    refuse_conditions(request.request());
    co_await read_body(request, rule_bytes_max);
    retention::sourced_rule wanted;
    wanted.rule = read_rule(std::move(scope), request.http->body());
    const retention::proposed_change change{wanted.rule.scope, wanted.rule};
    if (is_rule_preview(request)) co_return co_await preview_rule_change(request, change);
    // This comes first, because the rule may delete the keyed events at once.
    const std::string warnings = co_await rule_warnings(request, change);
    store::retention_rule to_store = wanted.rule;
    co_await request.shared.engine.set_rule(std::move(to_store), request.deadline());

    auto answer = json_answer(200);
    append_rule(answer.body, wanted, request.shared.retention_rules, warnings);
    co_return answer;
}

answer_t remove_rule(exchange& request) {
    auto scope = granted_scope(request);
    refuse_conditions(request.request());
    if (is_rule_preview(request)) {
        retention::proposed_change change{std::move(scope), std::nullopt};
        co_return co_await preview_rule_change(request, std::move(change));
    }
    co_await request.shared.engine.remove_rule(std::move(scope), request.deadline());
    co_return net::response(204);
}

} // namespace streamld::api
