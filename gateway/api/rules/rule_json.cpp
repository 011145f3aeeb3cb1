#include "api/rules/rule_json.hpp"

#include "api/http/parameters.hpp"
#include "api/http/problem.hpp"
#include "api/rules/rule_requests.hpp"
#include "base/json_string.hpp"
#include "base/text_file.hpp"
#include "encoding/json_members.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

using retention::rule_flag;
using retention::rule_flags;
using retention::rule_limit;
using retention::rule_limits;
using retention::unit;

const char* meaning_of(unit counted_in) noexcept {
    if (counted_in == unit::events) return "a whole number of events, such as 1000";
    if (counted_in == unit::bytes) return "a whole number of bytes, such as 1048576";
    if (counted_in == unit::seconds) return "a whole number of seconds, such as 86400 for a day";
    return "a Unix time in milliseconds (not seconds), such as 1798761600000";
}

std::optional<std::int64_t> read_rule_limit(const rule_limit& limit, std::string_view raw) {
    const auto number = parse_offset(raw);
    if (!number || (limit.counted_in == unit::moment && *number < store::expire_at_min))
        throw problem(
            kind::invalid_payload,
            api::quote_input(limit.member) + " must be " + meaning_of(limit.counted_in) +
                (limit.value == &store::retention_rule::tombstone_age ? ""
                                                                      : "; omit it for no limit")
        );
    return number;
}

void read_rule_member(const json_member& member, store::retention_rule& to) {
    const auto* const limit = std::ranges::find(rule_limits, member.name, &rule_limit::member);
    const auto* const flag = std::ranges::find(rule_flags, member.name, &rule_flag::member);
    if (limit != rule_limits.end()) {
        if (member.raw != "null") to.*limit->value = read_rule_limit(*limit, member.raw);
    } else if (flag != rule_flags.end()) {
        if (member.raw != "true" && member.raw != "false")
            throw problem(
                kind::invalid_payload, api::quote_input(flag->member) + " must be true or false"
            );
        to.*flag->value = member.raw == "true";
    } else if (member.name == "stream" || member.name == "prefix") {
        if (member.name != scope_member(to.scope) || string_value(member.raw) != to.scope.name)
            throw problem(
                kind::invalid_payload,
                api::quote_input(member.name) + " differs from the one in the URL; omit it"
            );
    } else if (member.name != "source" && member.name != "removed" && member.name != "warnings") {
        throw problem(
            kind::invalid_payload,
            "unknown field " + api::quote_input(member.name) +
                "; a retention rule accepts count, age, bytes, expireAfter, expireAt, "
                "closeAfter, guardConsumers, keepLatest, tombstoneAge and keepFromSnapshot"
        );
    }
}

} // namespace

store::retention_rule read_rule(store::retention_scope scope, std::string_view body) {
    body = without_byte_order_mark(body);
    const auto check = store::check_json(body, store::json_depth_max);
    if (!check || !check.is_object)
        throw problem(
            kind::invalid_payload, "the body must be a JSON object such as {\"count\":1000}"
        );
    const auto members = read_members(body);
    if (!members)
        throw problem(
            kind::invalid_payload, "a field of the retention rule appears more than once"
        );
    store::retention_rule rule;
    rule.scope = std::move(scope);
    for (const auto& member : *members)
        read_rule_member(member, rule);
    return rule;
}

void append_rule(
    std::string& out,
    const retention::sourced_rule& which,
    const retention::rule_registry& registry,
    std::string_view warnings
) {
    const auto& rule = which.rule;
    json_object object(out);
    object.text(scope_member(rule.scope), rule.scope.name);
    for (const auto& limit : rule_limits)
        if (const auto value = rule.*limit.value) object.number(limit.member, *value);
    // Earlier releases omit a false guardConsumers, so it is stated either way.
    for (const auto& flag : rule_flags)
        if (rule.*flag.value || !flag.meaning) object.boolean(flag.member, rule.*flag.value);
    if (!warnings.empty()) object.raw("warnings", warnings);

    const auto removed = registry.removed_by(which);
    std::string sums;
    json_object(sums).number("events", removed.events).number("streams", removed.streams).close();
    object.text("source", rules::name_of(which.from)).raw("removed", sums).close();
}

} // namespace streamld::api
