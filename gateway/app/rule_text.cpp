#include "app/rule_text.hpp"

#include "api/exchange/parameters.hpp"
#include "base/moment.hpp"
#include "base/percent_encoding.hpp"
#include "base/utc_time.hpp"

#include <algorithm>
#include <span>
#include <stdexcept>

namespace streamld::app {

namespace {

using retention::rule_limit;
using retention::rule_limits;

struct unit_suffix {
    std::string_view text;
    std::int64_t factor;
};

// The largest first: a value is printed with the first one that divides it.
constexpr unit_suffix time_suffixes[] = {{"d", 86'400}, {"h", 3600}, {"m", 60}, {"s", 1}};
constexpr unit_suffix size_suffixes[] = {
    {"GiB", 1 << 30},
    {"GB", 1'000'000'000},
    {"MiB", 1 << 20},
    {"MB", 1'000'000},
    {"KiB", 1 << 10},
    {"KB", 1000},
    {"", 1}};
constexpr unit_suffix no_suffixes[] = {{"", 1}};

struct limit_form {
    std::span<const unit_suffix> suffixes;
    std::string_view example;
};

limit_form form_of(const rule_limit& limit) noexcept {
    using retention::unit;
    if (limit.counted_in == unit::seconds)
        return {time_suffixes, "a duration such as 90s, 12h or 7d"};
    if (limit.counted_in == unit::bytes)
        return {size_suffixes, "a size such as 4096, 500MB or 2GiB"};
    if (limit.counted_in == unit::events)
        return {no_suffixes, "a number of events in plain digits"};
    return {no_suffixes, "a time such as 2030-01-31T12:00:00Z"};
}

std::string limit_text(const rule_limit& limit, std::int64_t value) {
    constexpr std::int64_t year_10000 = 253'402'300'800'000; // A date has four digits for its year.
    if (limit.counted_in == retention::unit::moment && value % 1000 == 0 && value < year_10000)
        return utc_time(value / 1000);
    const auto suffixes = form_of(limit).suffixes;
    const auto suffix = std::ranges::find_if(suffixes, [value](const unit_suffix& each) {
        return each.factor == 1 || (value > 0 && value % each.factor == 0);
    });
    return std::to_string(value / suffix->factor).append(suffix->text);
}

bool has_limit(const store::retention_rule& rule) {
    return std::ranges::any_of(rule_limits, [&rule](const rule_limit& limit) {
        return (rule.*limit.value).has_value();
    });
}

void take_rule_word(std::string_view text, store::retention_rule& to) {
    if (text == "guard-consumers") {
        to.guard_consumers = true;
        return;
    }
    const auto equals = text.find('=');
    const auto* const limit =
        std::ranges::find(rule_limits, text.substr(0, equals), &rule_limit::word);
    if (limit == rule_limits.end() || equals == std::string_view::npos)
        throw std::invalid_argument(
            "'" + std::string(text) +
            "' is none of count=, age=, bytes=, expire-after=, expire-at= and guard-consumers"
        );
    if (to.*limit->value) throw std::invalid_argument(std::string(limit->word) + " is given twice");
    to.*limit->value = parse_limit(*limit, text.substr(equals + 1));
}

} // namespace

store::retention_rule parse_rule(std::string_view text) {
    const auto mark = std::min(text.find('?'), text.size());
    store::retention_rule rule;
    rule.scope = parse_scope(text.substr(0, mark));
    text.remove_prefix(mark);
    if (text == "?keep-all") return rule;
    while (!text.empty()) {
        const auto end = std::min(text.find('&', 1), text.size());
        take_rule_word(text.substr(1, end - 1), rule);
        text.remove_prefix(end);
    }
    if (!has_limit(rule)) throw std::invalid_argument("behind a ? it needs a limit, or keep-all");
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
        throw std::invalid_argument("a * can only end a prefix; in a name write %2A, and %25 for %"
        );
    if (is_prefix ? !name->empty() && !store::is_valid_key(*name) : !store::is_valid_name(*name))
        throw std::invalid_argument("name a stream, a prefix such as orders.*, or * for all");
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
    const limit_form form = form_of(limit);
    if (limit.counted_in == retention::unit::moment) {
        // An age such as `15m` would lie in the past; counted from 1970 it is refused.
        const auto moment = parse_moment(text, 0);
        if (moment >= store::expire_at_min && moment <= store::offset_max) return *moment;
    } else {
        const auto digits = std::min(text.find_first_not_of("0123456789"), text.size());
        const auto number = api::parse_offset(text.substr(0, digits));
        const auto suffix =
            std::ranges::find(form.suffixes, text.substr(digits), &unit_suffix::text);
        if (number && suffix != form.suffixes.end() &&
            *number <= store::offset_max / suffix->factor)
            return *number * suffix->factor;
    }
    throw std::invalid_argument(std::string(limit.word).append(" is ").append(form.example));
}

std::string limits_text(const store::retention_rule& rule, char separator) {
    if (!has_limit(rule)) return "keep-all";
    std::string text;
    for (const auto& limit : rule_limits)
        if (const auto value = rule.*limit.value)
            text += std::string(limit.word) + '=' + limit_text(limit, *value) + separator;
    if (rule.guard_consumers) return text + "guard-consumers";
    text.pop_back();
    return text;
}

} // namespace streamld::app
