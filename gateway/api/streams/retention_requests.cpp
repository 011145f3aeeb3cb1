// GET /retention

#include "api/exchange/answers.hpp"
#include "api/exchange/handlers.hpp"
#include "api/http/problem.hpp"
#include "api/streams/rule_json.hpp"
#include "api/streams/rule_requests.hpp"
#include "auth/covered_names.hpp"
#include "auth/policy.hpp"
#include "base/json_string.hpp"
#include "retention/rule_page.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

struct rule_listing : scope_listing {
    std::vector<retention::sourced_rule> found;

    [[nodiscard]] bool has_more() const noexcept { return found.size() > limit; }
};

/// Where the rules are that the token may change, so that it does not read through all others.
std::vector<auth::name_range> administered_names(const access& rights) {
    if (!rights.allowed()) return {{"", true}};
    return auth::covered_names(rights.allowed()->patterns(&auth::permissions::publish), "", "");
}

boost::asio::awaitable<void> collect_rules(
    exchange& request, bool of_prefixes, const auth::name_range& names, rule_listing& to
) {
    const auto is_within = [&names](const std::string& name) {
        return names.is_prefix ? name.starts_with(names.text) : name == names.text;
    };
    const auto deadline = request.deadline();
    const auto configured = request.shared.retention_rules.configured();
    std::optional<std::string> from = names.text;
    if (of_prefixes == to.from.is_prefix) from = std::max(names.text, to.from.name);
    while (from && is_within(*from) && !to.has_more()) {
        const auto page =
            co_await retention::read_rule_page(request.shared.engine, of_prefixes, *from, deadline);
        retention::rule_table rules;
        rules.replace(retention::source::store, page.range, page.rules);
        rules.replace(retention::source::configuration, page.range, configured->rules);
        for (auto& each : rules.list()) {
            const auto& scope = each.rule.scope;
            if (is_within(scope.name) && place_in_list(scope) > to.after &&
                may_change(request.rights, scope))
                to.found.push_back(std::move(each));
        }
        from = page.range.before;
    }
}

} // namespace

answer_t list_rules(exchange& request) {
    rule_listing list{read_listing(request.query), {}};
    const auto ranges = administered_names(request.rights);
    for (const auto& names : ranges)
        if (list.from.is_prefix && names.is_prefix)
            co_await collect_rules(request, true, names, list);
    for (const auto& names : ranges)
        co_await collect_rules(request, false, names, list);
    const bool has_more = list.has_more();
    if (has_more) list.found.resize(list.limit);

    std::string rules = "[";
    for (const auto& each : list.found) {
        if (rules.size() > 1) rules += ',';
        append_rule(rules, each, request.shared.retention_rules);
    }
    auto answer = json_answer(200);
    json_object body(answer.body);
    body.raw("rules", rules + ']');
    if (has_more) body.text("next", place_in_list(list.found.back().rule.scope));
    body.close();
    co_return answer;
}

} // namespace streamld::api
