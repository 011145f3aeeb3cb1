#include "api/read/subscribe_request.hpp"

#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/split.hpp"
#include "base/units.hpp"
#include "encoding/json_members.hpp"
#include "hub/pattern/pattern_start.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>
#include <chrono>
#include <utility>

namespace streamld::api {

namespace {

void parse_after(const std::string& text, subscribe_request& into) {
    if (into.pattern) {
        into.pattern->after = read_position("`after`", text);
        return;
    }
    const auto offset = parse_offset(text);
    if (!offset)
        throw problem(
            kind::invalid_cursor,
            "`after` must be an integer from 0 to 9007199254740991 without leading zeros"
        );
    into.start = {store::start_kind::after, *offset};
}

void parse_last(const std::string& text, subscribe_request& into) {
    const auto count = parse_offset(text);
    if (!count)
        throw problem(kind::invalid_parameter, "`last` must be a number of events, such as 10");
    if (into.pattern && *count > pattern_last_max)
        throw problem(
            kind::invalid_parameter,
            "with a pattern, `last` can be at most 10000; use `since` or after=0"
        );
    into.start = {store::start_kind::last, *count};
}

void parse_since(const std::string& text, subscribe_request& into) {
    into.start = {store::start_kind::moment, read_moment("since", text)};
}

void parse_from(const std::string& text, subscribe_request& into) {
    if (text != "snapshot" && text != "latest")
        throw problem(kind::invalid_parameter, "`from` must be `snapshot` or `latest`");
    if (into.pattern && text == "snapshot")
        throw problem(kind::invalid_parameter, "from=snapshot applies only to a single stream");
    if (into.start.kind == store::start_kind::last) {
        if (into.pattern)
            throw problem(
                kind::invalid_parameter, "from=latest with `last` applies only to a single stream"
            );
        into.newest_rows = std::exchange(into.start.value, 0);
        into.view.omits_deleted_rows = true;
    }
    into.start.kind = text == "latest" ? store::start_kind::oldest : store::start_kind::snapshot;
    if (text == "latest") into.latest_through = store::offset_max;
}

void parse_consumer(const std::string& text, subscribe_request& into) {
    if (!store::is_valid_name(text))
        throw problem(
            kind::invalid_name,
            "`consumer` must be 1 to 512 bytes of UTF-8 without control characters"
        );
    into.start = {store::start_kind::consumer, 0, text};
}

template <typename Value>
void insert_sorted_once(std::vector<Value>& values, Value value) {
    const auto at = std::lower_bound(values.begin(), values.end(), value);
    if (at == values.end() || *at != value) values.insert(at, std::move(value));
}

void parse_key_filter(const std::string& text, subscribe_request& into) {
    if (!store::is_valid_key(text))
        throw problem(
            kind::invalid_name, "`key` must be 1 to 512 bytes of UTF-8 without control characters"
        );
    insert_sorted_once(into.view.keys, text);
}

void parse_key_prefix(const std::string& text, subscribe_request& into) {
    if (!text.empty() && !store::is_valid_key(text))
        throw problem(
            kind::invalid_name,
            "a key prefix must be at most 512 bytes of UTF-8 without control characters"
        );
    into.view.key_prefix = text;
}

/// True for operators such as `==` and `=>`. mistaken_comparison.hpp covers `>=` and ` = `, whose
/// first character can also belong to a field's name.
bool is_other_operator(std::string_view pointer, std::string_view value) {
    if (store::check_json(value, store::json_depth_max)) return false;
    const bool compares_number = (value.starts_with('<') || value.starts_with('>')) &&
                                 store::check_json(value.substr(1), store::json_depth_max);
    return compares_number || value.starts_with('=') ||
           (value.starts_with(' ') && !pointer.ends_with(' '));
}

void parse_where(const std::string& text, subscribe_request& into) {
    constexpr std::size_t bytes_max = 1024;
    if (text.size() > bytes_max || !store::is_utf8(text))
        throw problem(kind::invalid_parameter, "`where` must be at most 1024 bytes of UTF-8");
    const auto equals = text.find('=');
    payload_condition condition{.pointer = text.substr(0, equals)};
    if (equals == std::string::npos || !is_json_pointer(condition.pointer))
        throw problem(
            kind::invalid_parameter,
            "`where` must be a JSON Pointer, `=` and a value, such as /status=paid; there are no "
            "other operators"
        );
    const auto value = std::string_view(text).substr(equals + 1);
    if (is_other_operator(condition.pointer, value))
        throw problem(
            kind::invalid_parameter,
            "`where` supports only `=`, without spaces around it, as in /status=paid; to match a "
            "value that begins with an operator or a space, write it as a JSON string"
        );
    if (store::check_json(value, store::json_depth_max))
        condition.value = trimmed(value, " \t\r\n");
    else
        append_json_string(condition.value, value);
    if (condition.value.starts_with('{') || condition.value.starts_with('['))
        throw problem(kind::invalid_parameter, "`where` cannot compare objects or arrays");
    insert_sorted_once(into.view.conditions, std::move(condition));
    // A table reader must learn when a row stops matching.
    into.view.sends_removals = into.latest_through.has_value();
}

void parse_removals(const std::string& text, subscribe_request& into) {
    if (text != "true" && text != "false")
        throw problem(kind::invalid_parameter, "`removals` must be `true` or `false`");
    if (text == "false" && into.view.sends_removals)
        throw problem(kind::invalid_parameter, "from=latest always sends removals");
    into.view.sends_removals = text == "true" && !into.view.conditions.empty();
}

void parse_conflate(const std::string& text, subscribe_request& into) {
    const auto interval = parse_duration(text);
    if (!interval || *interval < std::chrono::milliseconds(10) || *interval > std::chrono::hours(1))
        throw problem(
            kind::invalid_parameter, "`conflate` must be a duration from 10ms to 1h, such as 1s"
        );
    into.view.conflate = *interval;
}

void parse_latest_through(const std::string& text, subscribe_request& into) {
    into.latest_through = parse_offset(text);
    if (!into.latest_through || into.is_from_latest())
        throw problem(
            kind::invalid_cursor, "`latestThrough` must be the value that the gateway returned"
        );
    if (into.start.kind != store::start_kind::after)
        throw problem(
            kind::invalid_parameter,
            "`latestThrough` resumes a from=latest read; it requires `after`"
        );
}

void parse_epoch(const std::string& text, subscribe_request& into) {
    into.epoch = read_epoch(text);
}

void parse_search(const std::string& text, subscribe_request& into) {
    std::string_view rest = text;
    const auto count = parse_offset(take_until(rest, '-'));
    const auto through = parse_offset(rest);
    if (into.start.kind != store::start_kind::last || !count || !through ||
        *count > into.start.value)
        throw problem(
            kind::invalid_parameter,
            "`search` must be the value that the gateway returned for the same `last` and filters"
        );
    into.search = {*count, *through};
}

void parse_allow_lost_rows(const std::string& text, subscribe_request& into) {
    if (text != "true" && text != "false")
        throw problem(kind::invalid_parameter, "`allowLostRows` must be `true` or `false`");
    into.allows_lost_rows = text == "true";
}

// The options are parsed in this order.
constexpr read_option option_table[] = {
    {.name = "after",
     .parse = parse_after,
     .is_start = true,
     .is_number = true,
     .supports_patterns = true},
    {.name = "last",
     .parse = parse_last,
     .is_start = true,
     .is_number = true,
     .supports_patterns = true},
    {.name = "since", .parse = parse_since, .is_start = true, .supports_patterns = true},
    {.name = "from", .parse = parse_from, .is_start = true, .supports_patterns = true},
    {.name = "consumer", .parse = parse_consumer, .is_start = true, .supports_patterns = true},
    {.name = "key", .parse = parse_key_filter, .supports_patterns = true, .count_max = 100},
    {.name = "latestThrough", .parse = parse_latest_through, .is_number = true},
    {.name = "epoch", .parse = parse_epoch},
    {.name = "key-prefix",
     .parse = parse_key_prefix,
     .supports_patterns = true,
     .member = "keyPrefix"},
    {.name = "where", .parse = parse_where, .supports_patterns = true, .count_max = 16},
    {.name = "removals", .parse = parse_removals, .supports_patterns = true, .is_flag = true},
    {.name = "conflate", .parse = parse_conflate, .supports_patterns = true},
    {.name = "search", .parse = parse_search, .supports_patterns = true},
    {.name = "allowLostRows", .parse = parse_allow_lost_rows, .is_flag = true},
};

subscribe_request parse_read_options(const parameters& query, subscribe_request request) {
    const std::string* const from = query.find("from");
    // These two form one start option.
    int starts = from != nullptr && *from == "latest" && query.find("last") != nullptr ? -1 : 0;
    for (const read_option& option : option_table) {
        if (query.find(option.name) == nullptr) continue;
        if (request.pattern && !option.supports_patterns)
            throw problem(
                kind::invalid_parameter,
                '`' + std::string(option.name) +
                    "` applies only to a single stream; with a pattern, use after=POSITION to "
                    "resume or after=0 to start at the oldest events"
            );
        if (option.is_start && ++starts > 1)
            throw problem(
                kind::invalid_parameter,
                "specify only one of `after`, `last`, `since`, `from` and `consumer`, or "
                "from=latest "
                "with `last`"
            );
    }
    if (request.pattern && starts > 0) request.pattern->after.reset();
    for (const read_option& option : option_table) {
        const auto texts = query.all(option.name);
        if (texts.size() > option.count_max)
            throw problem(
                kind::invalid_parameter,
                '`' + std::string(option.name) + "` can have at most " +
                    std::to_string(option.count_max) + " values"
            );
        for (const auto& text : texts)
            option.parse(text, request);
    }
    return request;
}

} // namespace

name_pattern read_name_pattern(const parameters& query) {
    const std::string* const match = query.find("match");
    const std::string* const prefix = query.find("prefix");
    if ((match != nullptr && prefix != nullptr) || query.find("stream") != nullptr)
        throw problem(
            kind::invalid_parameter, "specify only one of `stream`, `match` and `prefix`"
        );
    if (match != nullptr && store::is_valid_key(*match)) return name_pattern::of(*match);
    if (prefix != nullptr && (prefix->empty() || store::is_valid_key(*prefix)))
        return name_pattern::under(*prefix);
    throw problem(
        kind::invalid_name,
        "a pattern or prefix must be 1 to 512 bytes of UTF-8 without control characters, such as "
        "match=orders.*"
    );
}

std::string consumer_pattern(const name_pattern& names) {
    // The text of such a prefix is also that of a `match` that selects other streams.
    if (names.prefix.find('*') != std::string::npos)
        throw problem(
            kind::invalid_parameter,
            "a consumer cannot use a `prefix` that contains `*`; use `match` for wildcards"
        );
    return names.text;
}

bool names_pattern(const parameters& query) noexcept {
    return query.find("match") != nullptr || query.find("prefix") != nullptr;
}

std::span<const read_option> read_options() noexcept {
    return option_table;
}

std::vector<std::string_view> with_read_options(std::vector<std::string_view> others) {
    auto at = others.begin();
    for (const read_option& option : option_table)
        at = others.insert(at, option.name) + 1;
    return others;
}

subscribe_request
read_subscribe_request(std::string stream, const parameters& query, store::start_kind when_absent) {
    return parse_read_options(query, {.stream = std::move(stream), .start = {when_absent}});
}

subscribe_request
read_pattern_subscription(const parameters& query, store::start_kind when_absent) {
    pattern_request pattern{read_name_pattern(query)};
    if (when_absent == store::start_kind::oldest) pattern.after.emplace();
    return parse_read_options(query, {.pattern = std::move(pattern)});
}

journal_position read_position(std::string_view name, std::string_view text) {
    if (auto position = parse_position(text)) return std::move(*position);
    throw problem(
        kind::invalid_cursor,
        "with a pattern, " + std::string{name} +
            " must be 0 or a position returned by the gateway, not a sequence number"
    );
}

std::string read_epoch(std::string text) {
    if (is_epoch(text)) return text;
    throw problem(kind::invalid_parameter, "`epoch` must be 16 lowercase hexadecimal digits");
}

void read_strictness(const parameters& query, subscribe_request& into) {
    const bool has_cursor = into.start.kind == store::start_kind::consumer ||
                            (into.start.kind == store::start_kind::after && into.start.value > 0);
    const bool is_given = query.find("strict") != nullptr;
    into.is_strict = is_given ? query.flag("strict") : has_cursor;
    into.allows_missing_snapshot = is_given && !into.is_strict;
}

bool is_epoch(std::string_view text) noexcept {
    constexpr std::size_t digits = 16;
    return text.size() == digits && is_lower_hex(text);
}

} // namespace streamld::api
