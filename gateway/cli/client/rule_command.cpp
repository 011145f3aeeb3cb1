#include "cli/client/rule_command.hpp"

#include "base/percent_encoding.hpp"
#include "cli/client/answer.hpp"
#include "cli/client/output.hpp"
#include "config/rule_text.hpp"

#include <boost/json/serialize.hpp>

#include <iostream>

namespace streamld::app {

namespace {

store::retention_scope named_scope(const invocation& call, bool is_change) {
    if (is_change && call.operands.empty())
        throw usage_error("STREAMS is missing; give a stream name, a prefix such as 'orders.*', or "
                          "'*' for all streams");
    try {
        return parse_scope(call.operands.empty() ? "*" : call.operands.front());
    } catch (const std::invalid_argument& fault) {
        throw usage_error(fault.what());
    }
}

http_client::request
rule_request(const rule_kind& kind, const char* method, const store::retention_scope& scope) {
    http_client::request about;
    about.method = method;
    about.path = scope.is_prefix ? kind.path_of_all + ("?prefix=" + percent_encode(scope.name))
                                 : stream_path(scope.name, kind.path_below_stream);
    return about;
}

/// All, those that bear on streams with a prefix, or the one of a stream.
boost::json::array fetch_rules(
    http_client::connection& gateway, const rule_kind& kind, const store::retention_scope& scope
) {
    boost::json::array rules;
    if (!scope.is_prefix) {
        const boost::json::object holding = ask(gateway, rule_request(kind, "GET", scope));
        if (holding.contains("source")) rules.push_back(holding);
        return rules;
    }
    for (std::string after;;) {
        http_client::request page;
        page.path = kind.path_of_all + query_of({{"after", after}, {"limit", "1000"}});
        const boost::json::object answer = ask(gateway, page);
        for (const boost::json::value& each : answer.at("rules").as_array()) {
            const auto its = scope_in(each.as_object());
            if (its.name.starts_with(scope.name) ||
                (its.is_prefix && scope.name.starts_with(its.name)))
                rules.push_back(each);
        }
        if (!answer.contains("next")) return rules;
        after = std::string_view{answer.at("next").as_string()};
    }
}

void print_warnings(const boost::json::object& rule) {
    const boost::json::value* const warnings = rule.if_contains("warnings");
    if (warnings == nullptr) return;
    for (const boost::json::value& each : warnings->as_array())
        std::cerr << "streamld: warning: " << scope_text(scope_in(rule)) << ": "
                  << std::string_view(each.as_string()) << "\n";
}

} // namespace

store::retention_scope scope_in(const boost::json::object& answer) {
    const bool is_prefix = answer.contains("prefix");
    return {std::string(answer.at(is_prefix ? "prefix" : "stream").as_string()), is_prefix};
}

http_client::request change_request(
    const rule_kind& kind, const invocation& call, const std::optional<new_rule>& wanted
) {
    const auto scope = named_scope(call, true);
    if (!wanted) return rule_request(kind, "DELETE", scope);
    http_client::request change = rule_request(kind, "PUT", scope);
    if (!wanted->parameter.empty())
        change.path += (scope.is_prefix ? '&' : '?') + wanted->parameter;
    change.headers = {"Content-Type: application/json"};
    change.body = wanted->body;
    return change;
}

std::optional<boost::json::object> fetch_current_rule(
    http_client::connection& gateway, const rule_kind& kind, const invocation& call
) {
    const auto scope = named_scope(call, true);
    boost::json::array rules;
    try {
        rules = fetch_rules(gateway, kind, scope);
    } catch (const refusal& error) {
        // A token that can set a stream's rule but not read the stream can still list the rules.
        if (error.slug() != "forbidden") throw;
        rules = fetch_rules(gateway, kind, {scope.name, true});
    }
    // The list has prefixes before streams, and a prefix before the longer ones that start with it.
    std::optional<boost::json::object> current;
    for (const boost::json::value& each : rules) {
        const auto other = scope_in(each.as_object());
        if (other == scope || (other.is_prefix && scope.name.starts_with(other.name)))
            current = each.as_object();
    }
    return current;
}

void run_rule_command(
    http_client::connection& gateway,
    const rule_kind& kind,
    const invocation& call,
    const std::optional<new_rule>& wanted
) {
    const auto scope = named_scope(call, wanted || call.has("remove"));
    boost::json::array rules;
    if (wanted) {
        rules.push_back(send_write(gateway, change_request(kind, call, wanted), {"source"}));
    } else {
        if (call.has("remove")) send_write(gateway, change_request(kind, call, wanted));
        rules = fetch_rules(gateway, kind, scope); // After a removal another one may hold.
    }

    output out;
    if (call.has("json")) {
        for (const boost::json::value& each : rules)
            out.write(boost::json::serialize(each) + "\n");
    } else {
        out.write(kind.for_people(rules));
    }
    out.flush();
    for (const boost::json::value& each : rules)
        print_warnings(each.as_object());
    if (scope == store::retention_scope{"list"} && !wanted)
        std::cerr << "streamld: 'list' was taken as a stream name; to list all rules, omit it\n";
}

} // namespace streamld::app
