#include "config/rule_text.hpp"

#include "api/http/parameters.hpp"
#include "base/moment.hpp"
#include "base/percent_encoding.hpp"
#include "base/units.hpp"
#include "base/utc_time.hpp"

#include <algorithm>
#include <stdexcept>

namespace streamld::app {

namespace {

using retention::has_limit;
using retention::rule_flag;
using retention::rule_flags;
using retention::rule_limit;
using retention::rule_limits;

[[noreturn]] void reject_limit(const rule_limit& limit, const std::string& error) {
    throw std::invalid_argument(std::string(limit.word) + " " + error);
}

std::int64_t parse_seconds_limit(const rule_limit& limit, std::string_view text) {
    const auto duration = parse_duration(text);
    if (!duration && api::parse_offset(text))
        reject_limit(limit, duration_error(text, "with a unit"));
    if (!duration || duration->count() % 1000 != 0 || duration->count() / 1000 > store::offset_max)
        reject_limit(limit, duration_error(text, "in whole seconds, less than 2^53"));
    return duration->count() / 1000;
}

std::int64_t parse_bytes_limit(const rule_limit& limit, std::string_view text) {
    const auto bytes = parse_size(text);
    if (!bytes || *bytes > store::offset_max)
        reject_limit(limit, size_error(text, "of less than 8192TiB"));
    return *bytes;
}

std::int64_t parse_count_limit(const rule_limit& limit, std::string_view text) {
    const auto count = api::parse_offset(text);
    if (!count)
        reject_limit(
            limit, "must be a number of events in plain digits, not '" + std::string(text) + "'"
        );
    return *count;
}

std::int64_t parse_time_limit(const rule_limit& limit, std::string_view text) {
    // An age such as `15m` would lie in the past; counted from 1970 it is refused.
    const auto moment = parse_moment(text, 0);
    if (!moment || *moment < store::expire_at_min || *moment > store::offset_max)
        reject_limit(
            limit, "must be a time such as 2030-01-31T12:00:00Z, not '" + std::string(text) + "'"
        );
    return *moment;
}

std::string limit_text(const rule_limit& limit, std::int64_t value) {
    using retention::unit;
    constexpr std::int64_t year_10000 = 253'402'300'800'000; // A date has four digits for its year.
    if (limit.counted_in == unit::moment && value % 1000 == 0 && value < year_10000)
        return utc_time(value / 1000);
    // `streamld retention` also prints values from a gateway's response, which may be anything.
    if (limit.counted_in == unit::seconds && value >= 0 && value <= store::offset_max)
        return format_duration(std::chrono::seconds{value});
    // The unit B is omitted, because "bytes=100" already names it.
    if (limit.counted_in == unit::bytes && value > 0 && (value % 1000 == 0 || value % 1024 == 0))
        return format_size(value);
    return std::to_string(value);
}

void take_rule_word(std::string_view text, store::retention_rule& to) {
    const auto equals = text.find('=');
    const auto name = text.substr(0, equals);
    const auto* const flag = std::ranges::find(rule_flags, name, &rule_flag::word);
    if (flag != rule_flags.end()) {
        if (equals != std::string_view::npos)
            throw std::invalid_argument(std::string(name) + " takes no value");
        to.*flag->value = flag->meaning;
        return;
    }
    const auto* const limit = std::ranges::find(rule_limits, name, &rule_limit::word);
    if (limit == rule_limits.end() || equals == std::string_view::npos)
        throw std::invalid_argument(
            "'" + std::string(text) +
            "' is not a limit; use count=, age=, bytes=, expire-after=, expire-at=, "
            "close-after=, even-unhandled, keep-latest, tombstone-age= or keep-from-snapshot"
        );
    if (to.*limit->value)
        throw std::invalid_argument(std::string(limit->word) + " is specified twice");
    to.*limit->value = parse_limit(*limit, text.substr(equals + 1));
}

} // namespace

store::retention_rule parse_rule(std::string_view text) {
    const auto mark = std::min(text.find('?'), text.size());
    store::retention_rule rule;
    rule.scope = parse_scope(text.substr(0, mark));
    text.remove_prefix(mark);
    if (text == "?keep-all") return rule;
    bool states_guard = false;
    while (!text.empty()) {
        const auto end = std::min(text.find('&', 1), text.size());
        const auto word = text.substr(1, end - 1);
        states_guard |= word == retention::guard_word;
        if (word != retention::guard_word) take_rule_word(word, rule);
        text.remove_prefix(end);
    }
    if (states_guard && !rule.guard_consumers)
        throw std::invalid_argument("guard-consumers and even-unhandled cannot be combined");
    if (!has_limit(rule))
        throw std::invalid_argument("the rule needs a limit or keep-all after the ?");
    if (rule.close_after == 0) throw std::invalid_argument("close-after must be at least 1s");
    if (rule.tombstone_age && !rule.keep_latest)
        throw std::invalid_argument("tombstone-age requires keep-latest");
    return rule;
}

std::string rule_text(const store::retention_rule& rule) {
    return scope_text(rule.scope) + '?' + limits_text(rule, '&');
}

store::retention_scope parse_scope(std::string_view text) {
    const bool is_prefix = text.ends_with('*');
    if (is_prefix) text.remove_suffix(1);
    const auto name = percent_decode(text, false);
    if (!name || text.find('*') != std::string_view::npos)
        throw std::invalid_argument(
            "a * can only end a prefix; inside a name, write %2A for * and %25 for %"
        );
    if (is_prefix ? !name->empty() && !store::is_valid_key(*name) : !store::is_valid_name(*name))
        throw std::invalid_argument(
            "specify a stream name, a prefix such as orders.*, or * for all streams"
        );
    return {*name, is_prefix};
}

std::string scope_text(const store::retention_scope& scope) {
    constexpr std::string_view reserved = "%*?, #\"'";
    std::string text;
    for (const char c : scope.name) {
        const std::string one(1, c);
        text += reserved.find(c) == std::string_view::npos ? one : percent_encode(one);
    }
    return scope.is_prefix ? text + '*' : text;
}

std::int64_t parse_limit(const rule_limit& limit, std::string_view text) {
    using retention::unit;
    if (limit.counted_in == unit::seconds) return parse_seconds_limit(limit, text);
    if (limit.counted_in == unit::bytes) return parse_bytes_limit(limit, text);
    if (limit.counted_in == unit::events) return parse_count_limit(limit, text);
    return parse_time_limit(limit, text);
}

std::string limits_text(const store::retention_rule& rule, char separator) {
    return has_limit(rule) ? fields_text(rule, separator) : "keep-all";
}

std::string fields_text(const store::retention_rule& rule, char separator) {
    std::string text;
    for (const auto& limit : rule_limits)
        if (const auto value = rule.*limit.value)
            text += std::string(limit.word) + '=' + limit_text(limit, *value) + separator;
    for (const auto& flag : rule_flags)
        if (rule.*flag.value == flag.meaning) text += std::string(flag.word) + separator;
    if (!text.empty()) text.pop_back();
    return text;
}

} // namespace streamld::app
