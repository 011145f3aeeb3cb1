// /streams/{s}/retention and /retention. These requests read the rules directly from the store.

#include "api/exchange/answers.hpp"
#include "api/exchange/conditions.hpp"
#include "api/exchange/route.hpp"
#include "api/http/problem.hpp"
#include "api/rules/rule_json.hpp"
#include "api/rules/rule_requests.hpp"
#include "api/streams/lagging_consumer.hpp"
#include "base/covered_names.hpp"
#include "base/json_string.hpp"
#include "retention/preview.hpp"
#include "retention/rule_page.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

constexpr std::size_t rule_bytes_max = 4096;

/// Returns the names that the token may administer, so that a list can skip all other rules.
std::vector<name_range> administered_names(const access& rights) {
    if (!rights.allowed()) return {{"", true}};
    return covered_names(rights.allowed()->patterns(&auth::permissions::publish), "", "");
}

boost::asio::awaitable<void>
collect_rules(exchange& request, bool of_prefixes, const name_range& names, rule_list& list) {
    const auto is_within = [&names](const std::string& name) {
        return names.is_prefix ? name.starts_with(names.text) : name == names.text;
    };
    const auto deadline = request.deadline();
    const auto configured = request.shared.retention_rules.configured();
    std::optional<std::string> from = names.text;
    if (of_prefixes == list.start().is_prefix) from = std::max(names.text, list.start().name);
    while (from && is_within(*from) && !list.has_more()) {
        const auto page = co_await request.queue().run_on(
            request.engine(), deadline, retention::read_rule_page, of_prefixes, *from
        );
        retention::rule_table rules;
        rules.replace(retention::source::store, page.range, page.rules);
        rules.replace(retention::source::configuration, page.range, configured->rules);
        for (const auto& each : rules.list()) {
            if (!is_within(each.rule.scope.name)) break;
            if (auto* const out = list.offer(each.rule.scope))
                append_rule(*out, each, request.shared.retention_rules);
        }
        from = page.range.before;
    }
}

void append_stream_preview(
    std::string& out, const retention::stream_preview& preview, const access& rights
) {
    json_object object(out);
    object.text("stream", preview.stream)
        .number("events", preview.deleted_events)
        .number("kept", preview.kept_events)
        .number("held", preview.held_events);
    if (preview.keeps_latest) object.boolean("keepLatest", true);
    if (preview.removes_kept) object.boolean("removesKept", true);
    if (preview.closes) object.boolean("closes", true);
    if (preview.expires) object.boolean("expires", true);
    if (preview.is_expiry_held) object.boolean("expiryHeld", true);
    object
        .raw("consumers", lagging_consumers_json(preview.lagging_consumers, preview.stream, rights))
        .close();
}

/// Rejects `after` without `dry-run`, so that a client that drops the flag on a later page does not
/// change the rule.
bool is_rule_preview(const exchange& request) {
    if (request.query.flag("dry-run")) return true;
    if (request.query.find("after") != nullptr)
        throw problem(kind::invalid_parameter, "`after` requires dry-run=true");
    return false;
}

/// Returns the warnings about the rules after the change as a JSON array, or an empty string.
boost::asio::awaitable<std::string>
rule_warnings(exchange& request, retention::proposed_change change) {
    std::vector<std::string> warnings;
    std::string star = co_await literal_star_warning(request, change.scope, "/retention");
    if (!star.empty()) warnings.push_back(std::move(star));
    const read_queue::slot slot = co_await request.take_read_slot();
    const auto stream = co_await retention::find_unprotected_table(
        request.engine(), request.shared.retention_rules, change
    );
    if (stream)
        warnings.push_back(
            "stream " + *stream +
            " has keyed events, and the rule can delete the newest event of a key; "
            "to keep those events, set keepLatest (--keep-latest)"
        );
    co_return warnings.empty() ? "" : json_array_of(warnings);
}

/// Responds with one page of what the change would delete.
answer_t preview_rule_change(exchange& request, retention::proposed_change change) {
    const std::string* const given = request.query.find("after");
    std::string after = given == nullptr ? std::string{} : *given;
    if (!after.empty() && !store::is_valid_key(after))
        throw problem(kind::invalid_parameter, "`after` must be the `next` of the previous page");
    std::string warnings;
    if (after.empty()) warnings = co_await rule_warnings(request, change);
    const read_queue::slot slot = co_await request.take_read_slot();
    const retention::preview_page page = co_await retention::preview_change(
        request.engine(), request.shared.retention_rules, std::move(change), std::move(after)
    );

    std::string streams = "[";
    for (const retention::stream_preview& each : page.streams) {
        if (streams.size() > 1) streams += ',';
        append_stream_preview(streams, each, request.rights);
    }
    auto response = json_answer(200);
    json_object body(response.body);
    body.raw("streams", streams + ']').number("examined", page.examined);
    body.number("exempt", page.exempt);
    if (!page.next.empty()) body.text("next", page.next);
    if (!warnings.empty()) body.raw("warnings", warnings);
    body.close();
    co_return response;
}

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

    auto response = json_answer(200);
    append_rule(response.body, wanted, request.shared.retention_rules, warnings);
    co_return response;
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

answer_t get_rule(exchange& request) {
    const auto& stream = request.names[0];
    const auto effective = co_await request.read(
        retention::read_effective_rule, std::cref(request.shared.retention_rules), stream
    );

    auto response = json_answer(200);
    if (!effective) {
        json_object(response.body).text("stream", stream).close();
        co_return response;
    }
    // The warnings concern only this stream, even if the rule is for a prefix.
    retention::proposed_change as_own_rule{{stream, false}, effective->rule};
    as_own_rule.rule->scope = as_own_rule.scope;
    const std::string warnings = co_await rule_warnings(request, as_own_rule);
    append_rule(response.body, *effective, request.shared.retention_rules, warnings);
    co_return response;
}

answer_t list_rules(exchange& request) {
    rule_list list(request);
    const auto ranges = administered_names(request.rights);
    for (const auto& names : ranges)
        if (list.start().is_prefix && names.is_prefix)
            co_await collect_rules(request, true, names, list);
    for (const auto& names : ranges)
        co_await collect_rules(request, false, names, list);
    co_return list.to_response();
}

} // namespace

route_list retention_routes() {
    return {
        route("GET", "/streams/{s}/retention", right::subscribe, get_rule),
        route("PUT", "/streams/{s}/retention", right::admin, set_rule).with_query({"dry-run"}),
        route("DELETE", "/streams/{s}/retention", right::admin, remove_rule)
            .with_query({"dry-run"}),
        route("GET", "/retention", right::admin, list_rules).with_query({"after", "limit"}),
        route("PUT", "/retention", right::admin, set_rule)
            .with_query({"prefix", "dry-run", "after"}),
        route("DELETE", "/retention", right::admin, remove_rule)
            .with_query({"prefix", "dry-run", "after"}),
    };
}

} // namespace streamld::api
