#include "api/http/parameters.hpp"

#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/moment.hpp"
#include "base/percent_encoding.hpp"
#include "base/split.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

/// Known to every path and read by nobody here: trackers' names, and credentials (their values
/// never reach a text).
bool is_ignored(std::string_view name) noexcept {
    return name.starts_with('_') || name.starts_with("utm_") || name == "access_token" ||
           name == "ticket";
}

std::string
decode_or_refuse(std::string_view text, std::string_view what, bool plus_is_blank = true) {
    auto decoded = percent_decode(text, plus_is_blank);
    if (!decoded)
        throw problem(
            kind::invalid_parameter,
            "a query parameter's " + std::string(what) + " has invalid percent-encoding"
        );
    return std::move(*decoded);
}

/// Everybody writes `format=ld+json` with its plus as it stands; the whole media type will do, too.
std::string format_of(std::string_view text) {
    constexpr std::string_view family = "application/";
    auto format = decode_or_refuse(text, "value", false);
    if (format.starts_with(family)) format.erase(0, family.size());
    return format == "cloudevents+json" ? "cloudevents" : format;
}

problem unknown_name(std::string_view name, std::span<const std::string_view> known) {
    std::string advice =
        known.empty() ? "; this path accepts no parameters" : "; this path accepts:";
    for (const auto one : known)
        advice.append(" ").append(one);
    return problem_with_input(
        kind::invalid_parameter, "unknown query parameter ", quote_input(name), advice
    );
}

} // namespace

parameters::parameters(std::string_view query, std::span<const std::string_view> known) {
    while (!query.empty()) {
        const auto pair = take_query_pair(query);
        if (pair.name.empty() && !pair.has_value) continue;
        auto name = decode_or_refuse(pair.name, "name");
        if (is_ignored(name)) continue;
        if (std::find(known.begin(), known.end(), name) == known.end())
            throw unknown_name(name, known);
        // `key` can be repeated where it is a filter, but not in a publish.
        const bool is_repeatable = name == "stream" || name == "where" || name == "field" ||
                                   name == "by" ||
                                   (name == "key" && std::ranges::count(known, "where") > 0);
        if (!is_repeatable && find(name) != nullptr)
            throw problem(
                kind::invalid_parameter,
                "query parameter " + quote_input(name) + " appears more than once"
            );
        auto value =
            name == "format" ? format_of(pair.value) : decode_or_refuse(pair.value, "value");
        pairs_.emplace_back(std::move(name), std::move(value));
    }
}

const std::string* parameters::find(std::string_view name) const noexcept {
    for (const auto& [known, value] : pairs_)
        if (known == name) return &value;
    return nullptr;
}

std::vector<std::string> parameters::all(std::string_view name) const {
    std::vector<std::string> values;
    for (const auto& [known, value] : pairs_)
        if (known == name) values.push_back(value);
    return values;
}

bool parameters::flag(std::string_view name) const {
    const auto* value = find(name);
    if (value == nullptr || *value == "false") return false;
    if (*value == "true") return true;
    throw problem(kind::invalid_parameter, "`" + std::string(name) + "` must be `true` or `false`");
}

std::optional<store::offset_t> parse_offset(std::string_view digits) noexcept {
    if (digits.starts_with('-') || (digits.size() > 1 && digits.front() == '0'))
        return std::nullopt;
    const auto value = parse_integer<store::offset_t>(digits);
    if (!value || *value > store::offset_max) return std::nullopt;
    return value;
}

std::int64_t read_moment(std::string_view name, std::string_view text, std::int64_t earliest) {
    const auto moment = parse_moment(text, present_moment(), earliest);
    if (!moment)
        throw problem(
            kind::invalid_parameter,
            '`' + std::string{name} +
                "` must be a time such as 2026-01-31T08:00:00Z or an age such as -15m (units: s, "
                "m, h, d, w)"
        );
    return *moment;
}

std::size_t list_limit(const parameters& query, std::string_view what, std::string_view name) {
    constexpr std::size_t limit_default = 100;
    constexpr store::offset_t limit_max = 1000;
    const std::string* const text = query.find(name);
    if (text == nullptr) return limit_default;
    const auto limit = parse_offset(*text);
    if (!limit || *limit == 0)
        throw problem(
            kind::invalid_parameter,
            '`' + std::string{name} + "` must be a positive number of " + std::string{what} +
                " (at most 1000 are returned)"
        );
    return static_cast<std::size_t>(std::min(*limit, limit_max));
}

} // namespace streamld::api
