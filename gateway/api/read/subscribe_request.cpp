#include "api/read/subscribe_request.hpp"

#include "api/http/problem.hpp"
#include "base/ascii.hpp"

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
    into.start = {store::start_kind::last, *count};
}

void parse_since(const std::string& text, subscribe_request& into) {
    into.start = {store::start_kind::moment, read_moment("since", text)};
}

void parse_from(const std::string& text, subscribe_request& into) {
    if (text != "snapshot" && text != "latest")
        throw problem(kind::invalid_parameter, "`from` must be `snapshot` or `latest`");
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

void parse_key_filter(const std::string& text, subscribe_request& into) {
    if (!store::is_valid_key(text))
        throw problem(
            kind::invalid_name, "`key` must be 1 to 512 bytes of UTF-8 without control characters"
        );
    into.key = text;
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
    if (!is_epoch(text))
        throw problem(kind::invalid_parameter, "`epoch` must be 16 lowercase hexadecimal digits");
    into.epoch = text;
}

// The options are parsed in this order.
constexpr read_option option_table[] = {
    {.name = "after",
     .parse = parse_after,
     .is_start = true,
     .is_number = true,
     .supports_patterns = true},
    {.name = "last", .parse = parse_last, .is_start = true, .is_number = true},
    {.name = "since", .parse = parse_since, .is_start = true},
    {.name = "from", .parse = parse_from, .is_start = true},
    {.name = "consumer", .parse = parse_consumer, .is_start = true},
    {.name = "key", .parse = parse_key_filter, .supports_patterns = true},
    {.name = "latestThrough", .parse = parse_latest_through, .is_number = true},
    {.name = "epoch", .parse = parse_epoch},
};

subscribe_request parse_read_options(const parameters& query, subscribe_request request) {
    int starts = 0;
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
                "specify only one of `after`, `last`, `since`, `from` and `consumer`"
            );
    }
    for (const read_option& option : option_table)
        if (const std::string* text = query.find(option.name)) option.parse(*text, request);
    return request;
}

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

} // namespace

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

bool is_epoch(std::string_view text) noexcept {
    constexpr std::size_t digits = 16;
    return text.size() == digits && is_lower_hex(text);
}

} // namespace streamld::api
