#include "api/read/pattern_request.hpp"

#include "api/http/problem.hpp"

namespace streamld::api {

namespace {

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

pattern_request read_pattern_request(const parameters& query) {
    pattern_request wanted;
    wanted.names = read_name_pattern(query);
    for (const std::string name : {"last", "since", "from", "consumer", "epoch", "latestThrough"})
        if (query.find(name) != nullptr)
            throw problem(
                kind::invalid_parameter,
                '`' + name +
                    "` applies only to a single stream; with a pattern, use after=POSITION to "
                    "resume or after=0 to start at the oldest events"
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
            " must be 0 or a position returned by the gateway, not a sequence number"
    );
}

} // namespace streamld::api
