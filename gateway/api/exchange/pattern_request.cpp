#include "api/exchange/pattern_request.hpp"

#include "api/exchange/problem.hpp"

namespace streamld::api {

namespace {

name_pattern read_name_pattern(const parameters& query) {
    const std::string* const match = query.find("match");
    const std::string* const prefix = query.find("prefix");
    if ((match != nullptr && prefix != nullptr) || query.find("stream") != nullptr)
        throw problem(
            kind::invalid_parameter, "`stream`, `match` and `prefix` exclude each other; give one"
        );
    if (match != nullptr && store::is_valid_key(*match)) return name_pattern::of(*match);
    if (prefix != nullptr && (prefix->empty() || store::is_valid_key(*prefix)))
        return name_pattern::under(*prefix);
    throw problem(
        kind::invalid_name,
        "a pattern or prefix is 1 to 512 bytes of UTF-8 without control characters, such as "
        "match=orders.*"
    );
}

} // namespace

bool names_pattern(const parameters& query) noexcept {
    return query.find("match") != nullptr || query.find("prefix") != nullptr;
}

pattern_request read_pattern_request(const parameters& query) {
    pattern_request wanted;
    wanted.names = read_name_pattern(query);
    for (const std::string name : {"last", "since", "from", "consumer", "epoch", "latestThrough"})
        if (query.find(name) != nullptr)
            throw problem(
                kind::invalid_parameter,
                '`' + name +
                    "` is for a single stream; a pattern begins now, with after=0 at the oldest "
                    "events, or after a position"
            );
    if (const std::string* const after = query.find("after"))
        wanted.after = read_position("`after`", *after);
    return wanted;
}

journal_position read_position(std::string_view name, std::string_view text) {
    if (auto position = parse_position(text)) return std::move(*position);
    throw problem(
        kind::invalid_cursor,
        "with a pattern, " + std::string{name} +
            " is 0 or a position that the server gave, not the number of an event"
    );
}

} // namespace streamld::api
