// streamld retention: shows, sets and removes the rules by which old events and streams go.

#include "cli/client/retention_preview.hpp"
#include "cli/client/rule_command.hpp"
#include "cli/client/table.hpp"
#include "cli/common/target_options.hpp"
#include "config/rule_text.hpp"

#include <boost/json/array.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <iostream>
#include <utility>

namespace streamld::app {

namespace {

constexpr std::string_view retention_help =
    "usage: streamld retention [STREAMS] [options]\n"
    "\n"
    "Lists, sets or removes retention rules, which delete old events and streams automatically.\n"
    "STREAMS is a stream name, or a prefix followed by *. Without options, the command shows\n"
    "the rules for STREAMS. With a limit such as --count or --age, it replaces the rule for\n"
    "STREAMS, and warns of each limit or guard that the new rule lacks. A stream uses its own\n"
    "rule or, if it has none, the rule with the longest matching prefix.\n"
    "\n"
    "A rule starts deleting at once, without confirmation. Use --dry-run first to see what it\n"
    "would delete. See docs/operations/retention.md.\n"
    "\n"
    "examples:\n"
    "  streamld retention\n"
    "  streamld retention orders --count 100000 --dry-run\n"
    "  streamld retention orders --count 100000\n"
    "  streamld retention prices --age 1h --keep-latest\n"
    "  streamld retention 'job.*' --bytes 10MB --expire-after 7d\n"
    "  streamld retention 'job.*' --remove\n"
    "\n"
    "options:\n"
    "  --count N                keep the newest N events of each stream\n"
    "  --age DURATION           delete events that are older than this, such as 12h or 30d\n"
    "  --bytes SIZE             keep the newest events of each stream, up to this total\n"
    "                           payload size, such as 500MB\n"
    "  --expire-after DURATION  delete a stream that has had no new event for this long\n"
    "  --expire-at TIME         delete the streams at this time, such as 2030-01-31T12:00:00Z\n"
    "  --close-after DURATION   close a stream as abandoned, and keep its events, when it has\n"
    "                           had no new event for this long\n"
    "  --even-unhandled         delete events even if a consumer has not processed them\n"
    "  --guard-consumers        keep such events, even if they exceed a limit (the default)\n"
    "  --keep-latest            keep the newest event of each key for from=latest readers,\n"
    "                           even if it exceeds a limit\n"
    "  --tombstone-age DURATION\n"
    "                           with --keep-latest, keep tombstones this long (default: 24h)\n"
    "  --keep-from-snapshot     keep the newest snapshot and all later events, even if they\n"
    "                           exceed a limit; a stream without a snapshot is trimmed as usual\n"
    "  --keep-all               set a rule without limits, so that no broader prefix rule\n"
    "                           applies to STREAMS\n"
    "  --remove                 remove the rule; a broader prefix rule may then apply instead\n"
    "  --dry-run                show what the change would delete now, and change nothing\n"
    "  --json                   print one JSON object per rule; with --dry-run, one per\n"
    "                           affected stream and one with the totals\n";

std::optional<new_rule> read_new_rule(const invocation& call) {
    boost::json::object limits;
    try {
        for (const auto& limit : retention::rule_limits)
            if (const std::string option(limit.word); call.has(option))
                limits[limit.member] = parse_limit(limit, call.text(option));
    } catch (const std::invalid_argument& fault) {
        throw usage_error(fault.what());
    }
    const int changes = !limits.empty() + call.has("keep-all") + call.has("remove");
    if (changes > 1)
        throw usage_error("limits, --keep-all and --remove cannot be combined; use only one of them"
        );
    if (limits.contains("tombstoneAge") && !call.has("keep-latest"))
        throw usage_error("--tombstone-age requires --keep-latest");
    const bool has_limit = limits.size() > limits.count("tombstoneAge");
    if (call.has("guard-consumers") && call.has("even-unhandled"))
        throw usage_error("--guard-consumers and --even-unhandled cannot be combined");
    if (call.has("guard-consumers") && !has_limit)
        throw usage_error("--guard-consumers requires a limit, such as --count 1000");
    if (has_limit) limits["guardConsumers"] = true; // A gateway of 0.4.0 needs this.
    for (const auto& flag : retention::rule_flags) {
        const std::string option(flag.word);
        if (!call.has(option)) continue;
        if (!has_limit)
            throw usage_error("--" + option + " requires a limit, such as --count 1000");
        limits[flag.member] = flag.meaning;
    }
    if (limits.empty() && !call.has("keep-all")) return std::nullopt;
    return new_rule{boost::json::serialize(limits)};
}

store::retention_rule rule_in(const boost::json::object& answer) {
    store::retention_rule rule;
    rule.scope = scope_in(answer);
    for (const auto& limit : retention::rule_limits)
        if (const auto* const value = answer.if_contains(limit.member))
            rule.*limit.value = value->as_int64();
    for (const auto& flag : retention::rule_flags)
        rule.*flag.value = answer.contains(flag.member) && answer.at(flag.member) == true;
    return rule;
}

std::string rules_in_columns(const boost::json::array& rules) {
    if (rules.empty()) return "no rule\n";
    table_rows rows{{"STREAMS", "RULE", "SOURCE", "EVENTS DELETED", "STREAMS DELETED"}};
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

/// Names the limits and guards of the current rule that the new rule lacks. Empty if it has all.
std::string dropped_fields_warning(const boost::json::object& current, const new_rule& wanted) {
    boost::json::object dropped = current;
    const boost::json::value fields = boost::json::parse(wanted.body);
    for (const auto& field : fields.as_object())
        dropped.erase(field.key());
    store::retention_rule rule = rule_in(dropped);
    const store::retention_rule former = rule_in(current);
    const auto* const guard = fields.as_object().if_contains("guardConsumers");
    const bool starts_waiting = retention::has_limit(former) && !former.guard_consumers &&
                                guard != nullptr && *guard == true;
    rule.guard_consumers = !starts_waiting; // Only the opt-out is named.
    const std::string text = fields_text(rule, ' ');
    if (text.empty()) return {};
    return "streamld: warning: the new rule does not keep these settings of the rule for " +
           scope_text(rule.scope) + ": " + text + "\n";
}

int run_retention(const invocation& call) {
    const rule_kind kind{"/retention", "/retention", &rules_in_columns};
    const std::optional<new_rule> wanted = read_new_rule(call);
    if (call.has("dry-run") && !wanted && !call.has("remove"))
        throw usage_error(
            "--dry-run requires a limit such as --count 1000, or --keep-all or --remove"
        );
    // All requests use one connection, because a token from a pipe can be read only once.
    http_client::connection gateway(read_target(call));
    const auto current = wanted ? fetch_current_rule(gateway, kind, call) : std::nullopt;
    if (call.has("dry-run"))
        print_retention_preview(gateway, change_request(kind, call, wanted), call.has("json"));
    else
        run_rule_command(gateway, kind, call, wanted);
    if (wanted && current) std::cerr << dropped_fields_warning(*current, *wanted);
    return exit_done;
}

} // namespace

command retention_command() {
    command result{
        .name = "retention",
        .synopsis = "[STREAMS]",
        .summary = "list, preview, set or remove retention rules",
        .help = std::string(retention_help),
        .flags = {"guard-consumers", "keep-all", "remove", "dry-run", "json"},
        .operands_max = 1,
        .only_reads =
            [](const invocation& call) {
                return call.has("dry-run") || (!call.has("remove") && !read_new_rule(call));
            },
        .run = &run_retention,
    };
    for (const auto& limit : retention::rule_limits)
        result.options.emplace_back(limit.word);
    for (const auto& flag : retention::rule_flags)
        result.flags.emplace_back(flag.word);
    return with_gateway(std::move(result));
}

} // namespace streamld::app
