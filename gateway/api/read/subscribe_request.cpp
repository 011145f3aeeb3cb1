#include "api/read/subscribe_request.hpp"

#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/percent_encoding.hpp"

#include <algorithm>

namespace streamld::api {

namespace {

/// Two starts contradict each other.
void check_one_start(const parameters& query) {
    const auto given =
        std::count_if(start_names.begin(), start_names.end(), [&query](std::string_view name) {
            return query.find(name) != nullptr;
        });
    if (given > 1)
        throw problem(
            kind::invalid_parameter,
            "specify only one of `after`, `last`, `since`, `from` and `consumer`"
        );
}

store::start_point read_start(const parameters& query, store::start_kind when_absent) {
    check_one_start(query);
    store::start_point start;
    start.kind = when_absent;
    if (const auto* after = query.find("after")) {
        const auto position = parse_offset(*after);
        if (!position)
            throw problem(
                kind::invalid_cursor,
                "`after` must be an integer from 0 to 9007199254740991 without leading zeros"
            );
        start.kind = store::start_kind::after;
        start.value = *position;
    } else if (const auto* last = query.find("last")) {
        const auto count = parse_offset(*last);
        if (!count)
            throw problem(kind::invalid_parameter, "`last` must be a number of events, such as 10");
        start.kind = store::start_kind::last;
        start.value = *count;
    } else if (const auto* since = query.find("since")) {
        start.kind = store::start_kind::moment;
        start.value = read_moment("since", *since);
    } else if (const auto* from = query.find("from")) {
        if (*from != "snapshot" && *from != "latest")
            throw problem(kind::invalid_parameter, "`from` must be `snapshot` or `latest`");
        start.kind = *from == "latest" ? store::start_kind::oldest : store::start_kind::snapshot;
    } else if (const auto* consumer = query.find("consumer")) {
        if (!store::is_valid_name(*consumer))
            throw problem(
                kind::invalid_name,
                "`consumer` must be 1 to 512 bytes of UTF-8 without control characters"
            );
        start.kind = store::start_kind::consumer;
        start.consumer = *consumer;
    }
    return start;
}

std::string read_key_filter(const parameters& query) {
    const auto* key = query.find("key");
    if (key == nullptr) return {};
    if (!store::is_valid_key(*key))
        throw problem(
            kind::invalid_name, "`key` must be 1 to 512 bytes of UTF-8 without control characters"
        );
    return *key;
}

void read_latest(const parameters& query, subscribe_request& wanted) {
    if (const auto* text = query.find("latestThrough")) {
        const auto through = parse_offset(*text);
        if (!through || *through == store::offset_max)
            throw problem(
                kind::invalid_cursor, "`latestThrough` must be the value that the gateway returned"
            );
        if (wanted.start.kind != store::start_kind::after)
            throw problem(
                kind::invalid_parameter,
                "`latestThrough` resumes a from=latest read; it requires `after`"
            );
        wanted.latest_through = *through;
    }
    const auto* from = query.find("from");
    if (from != nullptr && *from == "latest") wanted.latest_through = store::offset_max;
}

/// What stands behind `http://`, `https://`, `ws://` or `wss://`.
std::optional<std::string_view> behind_scheme(std::string_view url) noexcept {
    const auto end = url.find("://");
    if (end == std::string_view::npos) return std::nullopt;
    const auto scheme = url.substr(0, end);
    for (const std::string_view known : {"http", "https", "ws", "wss"})
        if (equals_ignoring_case(scheme, known)) return url.substr(end + 3);
    return std::nullopt;
}

/// The last segment of `<base>/streams/<segment>`, still encoded.
std::optional<std::string_view>
segment_under(std::string_view text, std::string_view base) noexcept {
    constexpr std::string_view folder = "/streams/";
    if (base.empty() || text.size() <= base.size() + folder.size()) return std::nullopt;
    if (!equals_ignoring_case(text.substr(0, base.size()), base)) return std::nullopt;
    text.remove_prefix(base.size());
    if (!text.starts_with(folder)) return std::nullopt;
    text.remove_prefix(folder.size());
    return text.find_first_of("/?#") == std::string_view::npos ? std::optional{text} : std::nullopt;
}

} // namespace

bool is_epoch(std::string_view text) noexcept {
    constexpr std::size_t digits = 16;
    return text.size() == digits &&
           text.find_first_not_of("0123456789abcdef") == std::string_view::npos;
}

subscribe_request
read_subscribe_request(std::string stream, const parameters& query, store::start_kind when_absent) {
    subscribe_request wanted;
    wanted.stream = std::move(stream);
    wanted.start = read_start(query, when_absent);
    wanted.key = read_key_filter(query);
    read_latest(query, wanted);
    if (const auto* epoch = query.find("epoch")) {
        if (!is_epoch(*epoch))
            throw problem(
                kind::invalid_parameter, "`epoch` must be 16 lowercase hexadecimal digits"
            );
        wanted.epoch = *epoch;
    }
    return wanted;
}

subscribe_request read_pattern_subscription(const parameters& query) {
    subscribe_request wanted;
    wanted.pattern = read_pattern_request(query);
    wanted.key = read_key_filter(query);
    return wanted;
}

boost::asio::awaitable<opening>
open_subscription(hub& shard_hub, const subscribe_request& asked, wire_format format) {
    if (!asked.latest_through)
        return shard_hub.open(asked.stream, asked.start, asked.epoch, asked.key, format);
    if (asked.is_from_latest())
        return shard_hub.open_table(asked.stream, asked.epoch, asked.key, format);
    return shard_hub.resume_table(
        asked.stream, asked.start.value, *asked.latest_through, asked.epoch, format
    );
}

std::string
resolve_stream_name(std::string_view text, std::string_view host, std::string_view public_url) {
    std::string name(text);
    if (const auto rest = behind_scheme(text)) {
        auto segment = segment_under(*rest, host);
        if (!segment)
            segment = segment_under(*rest, behind_scheme(public_url).value_or(std::string_view{}));
        if (segment) {
            auto decoded = percent_decode(*segment, false);
            if (!decoded)
                throw problem(kind::invalid_name, "the stream URL has invalid percent-encoding");
            name = std::move(*decoded);
        }
    }
    if (!store::is_valid_name(name))
        throw problem(
            kind::invalid_name,
            "a stream name must be 1 to 512 bytes of UTF-8 without control characters"
        );
    return name;
}

} // namespace streamld::api
