// streamld retention: shows, sets and removes the rules by which old events and streams go.

#include "app/daily/answer.hpp"
#include "app/daily/command.hpp"
#include "app/daily/output.hpp"
#include "app/daily/table.hpp"
#include "app/rule_text.hpp"
#include "base/percent_encoding.hpp"

#include <boost/json/array.hpp>
#include <boost/json/serialize.hpp>
#include <boost/program_options/value_semantic.hpp>

namespace streamld::app {

namespace {

constexpr std::string_view retention_help =
    "usage: streamld retention [STREAMS] [options]\n"
    "\n"
    "Lists the rules by which old events and streams are deleted. STREAMS is a name, or a prefix\n"
    "with a * behind it: alone it shows their rule, and with limits it replaces that rule, which\n"
    "then deletes within seconds. A stream has its own rule, else that of the longest prefix.\n"
    "\n"
    "examples:\n"
    "  streamld retention\n"
    "  streamld retention orders --count 100000 --guard-consumers\n"
    "  streamld retention 'job.*' --bytes 10MB --expire-after 7d\n"
    "  streamld retention 'job.*' --remove\n"
    "\n"
    "  --count N          keep the newest N events of each stream\n"
    "  --age TIME         keep events for so long, such as 12h or 30d\n"
    "  --bytes SIZE       keep the newest events whose payloads fit, such as 500MB\n"
    "  --expire-after T   delete a stream that has had no event for so long\n"
    "  --expire-at WHEN   delete it at a time such as 2030-01-31T12:00:00Z\n"
    "  --guard-consumers  but keep what a consumer has not handled\n"
    "  --keep-all         no limit: an exception from the rule of a prefix\n"
    "  --remove           remove the rule\n"
    "  --json             a JSON object for each rule, one a line\n";

struct rule_call {
    std::optional<store::retention_scope> scope;
    std::optional<boost::json::object> new_rule;
};

rule_call read_rule_call(const daily_words& words) {
    rule_call call;
    boost::json::object limits;
    try {
        if (!words.words.empty()) call.scope = parse_scope(words.words.front());
        for (const auto& limit : retention::rule_limits)
            if (const std::string option(limit.word); words.options.count(option) > 0)
                limits[limit.member] = parse_limit(limit, words.text(option.c_str()));
    } catch (const std::invalid_argument& fault) {
        throw wrong_call(fault.what());
    }
    const int changes = !limits.empty() + words.has("keep-all") + words.has("remove");
    if (changes > 1) throw wrong_call("give limits, or --keep-all, or --remove");
    if (changes > 0 && !call.scope)
        throw wrong_call("say for which streams: a name, a prefix such as 'orders.*', or '*'");
    if (words.has("guard-consumers")) {
        if (limits.empty()) throw wrong_call("--guard-consumers needs a limit, such as --count 0");
        limits["guardConsumers"] = true;
    }
    if (!limits.empty() || words.has("keep-all")) call.new_rule = limits;
    return call;
}

remote::request rule_request(const char* method, const store::retention_scope& scope) {
    remote::request about;
    about.method = method;
    about.path = scope.is_prefix ? "/retention?prefix=" + percent_encode(scope.name)
                                 : stream_path(scope.name, "/retention");
    return about;
}

store::retention_rule rule_in(const boost::json::object& answer) {
    store::retention_rule rule;
    rule.scope.is_prefix = answer.contains("prefix");
    rule.scope.name =
        std::string_view{answer.at(rule.scope.is_prefix ? "prefix" : "stream").as_string()};
    for (const auto& limit : retention::rule_limits)
        if (const auto* const value = answer.if_contains(limit.member))
            rule.*limit.value = value->as_int64();
    rule.guard_consumers = answer.contains("guardConsumers");
    return rule;
}

/// All, those that bear on streams with a prefix, or the one of a stream.
boost::json::array fetch_rules(remote::connection& gateway, const store::retention_scope& scope) {
    boost::json::array rules;
    if (!scope.is_prefix) {
        const boost::json::object holding = ask(gateway, rule_request("GET", scope));
        if (holding.contains("source")) rules.push_back(holding);
        return rules;
    }
    for (std::string after;;) {
        remote::request page;
        page.path = "/retention" + query_of({{"after", after}, {"limit", "1000"}});
        const boost::json::object answer = ask(gateway, page);
        for (const boost::json::value& each : answer.at("rules").as_array()) {
            const auto its = rule_in(each.as_object()).scope;
            if (its.name.starts_with(scope.name) ||
                (its.is_prefix && scope.name.starts_with(its.name)))
                rules.push_back(each);
        }
        if (!answer.contains("next")) return rules;
        after = std::string_view{answer.at("next").as_string()};
    }
}

std::string rules_in_columns(const boost::json::array& rules) {
    if (rules.empty()) return "no rule\n";
    table_rows rows{{"STREAMS", "RULE", "SOURCE", "EVENTS REMOVED", "STREAMS REMOVED"}};
    for (const boost::json::value& each : rules) {
        const auto rule = rule_in(each.as_object());
        rows.push_back(
            {scope_text(rule.scope),
             limits_text(rule, ' '),
             std::string{std::string_view{each.at("source").as_string()}},
             std::to_string(each.at("removed").at("events").as_int64()),
             std::to_string(each.at("removed").at("streams").as_int64())}
        );
    }
    return in_columns(rows);
}

int run_retention(const daily_words& words) {
    const rule_call call = read_rule_call(words);
    const auto scope = call.scope.value_or(store::retention_scope{"", true});
    remote::connection gateway(words.gateway());
    boost::json::array rules;
    if (call.new_rule) {
        remote::request change = rule_request("PUT", scope);
        change.headers = {"Content-Type: application/json"};
        change.body = boost::json::serialize(*call.new_rule);
        rules.push_back(ask(gateway, change));
    } else {
        if (words.has("remove"))
            require_success(gateway.send(rule_request("DELETE", scope)), gateway.where());
        rules = fetch_rules(gateway, scope); // After a removal another one may hold.
    }

    output out;
    if (words.has("json")) {
        for (const boost::json::value& each : rules)
            out.write(boost::json::serialize(each) + "\n");
    } else {
        out.write(rules_in_columns(rules));
    }
    out.flush();
    return exit_done;
}

} // namespace

daily_command retention_command() {
    daily_command command;
    command.name = "retention";
    command.arguments = "[STREAMS]";
    command.summary = "show or set how long events and streams are kept";
    command.help = retention_help;
    command.words_max = 1;
    command.add_options = [](boost::program_options::options_description& to) {
        for (const auto& limit : retention::rule_limits)
            to.add_options(
            )(std::string(limit.word).c_str(), boost::program_options::value<std::string>());
        for (const char* const flag : {"guard-consumers", "keep-all", "remove", "json"})
            to.add_options()(flag, boost::program_options::bool_switch());
    };
    command.run = &run_retention;
    return command;
}

} // namespace streamld::app
