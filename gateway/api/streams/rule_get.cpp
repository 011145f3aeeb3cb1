// GET /streams/{s}/retention

#include "api/exchange/answers.hpp"
#include "api/exchange/handlers.hpp"
#include "api/streams/rule_json.hpp"
#include "api/streams/rule_preview.hpp"
#include "base/json_string.hpp"
#include "retention/rule_page.hpp"

namespace streamld::api {

answer_t get_rule(exchange& request) {
    const auto& stream = request.names[0];
    const auto holding = co_await retention::read_effective_rule(
        request.shared.engine, request.shared.retention_rules, stream, request.deadline()
    );

    auto answer = json_answer(200);
    if (!holding) {
        json_object(answer.body).text("stream", stream).close();
        co_return answer;
    }
    // The warnings concern only this stream, even if the rule is for a prefix.
    retention::proposed_change as_own_rule{{stream, false}, holding->rule};
    as_own_rule.rule->scope = as_own_rule.scope;
    const std::string warnings = co_await rule_warnings(request, as_own_rule);
    append_rule(answer.body, *holding, request.shared.retention_rules, warnings);
    co_return answer;
}

} // namespace streamld::api
