// GET /streams/{s}/retention

#include "api/exchange/answers.hpp"
#include "api/exchange/handlers.hpp"
#include "api/streams/rule_json.hpp"
#include "base/json_string.hpp"
#include "retention/rule_page.hpp"

namespace streamld::api {

answer_t get_rule(exchange& request) {
    const auto& stream = request.names[0];
    auto& engine = request.here.engine;
    const auto own = co_await retention::read_own_rule(engine, stream, request.deadline());
    const auto common = co_await retention::read_prefix_rules(engine, request.deadline());
    const auto configured = request.here.rules.configured();
    retention::rule_table rules;
    for (const auto* const page : {&own, &common}) {
        rules.replace(retention::source::store, page->range, page->rules);
        rules.replace(retention::source::configuration, page->range, configured->rules);
    }

    auto answer = json_answer(200);
    if (const auto holding = rules.rule_for(stream))
        append_rule(answer.body, *holding, request.here.rules);
    else
        json_object(answer.body).text("stream", stream).close();
    co_return answer;
}

} // namespace streamld::api
