// streamld retention: shows, sets and removes the rules by which old events and streams go.

#include "app/daily/rule_command.hpp"
#include "app/daily/table.hpp"
#include "app/rule_text.hpp"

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

std::optional<new_rule> read_new_rule(const daily_words& words) {
    boost::json::object limits;
    try {
        for (const auto& limit : retention::rule_limits)
            if (const std::string option(limit.word); words.options.count(option) > 0)
                limits[limit.member] = parse_limit(limit, words.text(option.c_str()));
    } catch (const std::invalid_argument& fault) {
        throw wrong_call(fault.what());
    }
    const int changes = !limits.empty() + words.has("keep-all") + words.has("remove");
    if (changes > 1) throw wrong_call("give limits, or --keep-all, or --remove");
    if (words.has("guard-consumers")) {
        if (limits.empty()) throw wrong_call("--guard-consumers needs a limit, such as --count 0");
        limits["guardConsumers"] = true;
    }
    if (limits.empty() && !words.has("keep-all")) return std::nullopt;
    return new_rule{boost::json::serialize(limits)};
}

store::retention_rule rule_in(const boost::json::object& answer) {
    store::retention_rule rule;
    rule.scope = scope_in(answer);
    for (const auto& limit : retention::rule_limits)
        if (const auto* const value = answer.if_contains(limit.member))
            rule.*limit.value = value->as_int64();
    rule.guard_consumers = answer.contains("guardConsumers");
    return rule;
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
    return run_rule_command(
        {"/retention", "/retention", &rules_in_columns}, words, read_new_rule(words)
    );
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
