#include "api/durable/wire.hpp"

#include "api/exchange/answers.hpp"
#include "api/http/parameters.hpp"
#include "base/ascii.hpp"
#include "base/moment.hpp"

#include <algorithm>
#include <cstdint>

namespace streamld::api::durable {

namespace {

constexpr std::size_t number_digits = 16; // Of store::offset_max.
constexpr std::size_t epoch_digits = 16;
constexpr std::int64_t cursor_period_ms = 20'000;

} // namespace

std::string offset_text(store::offset_t after, std::string_view epoch) {
    const auto number = std::to_string(after);
    std::string text(number_digits - number.size(), '0');
    return text.append(number).append("_").append(epoch);
}

std::optional<stream_place> parse_place(std::string_view text) {
    if (text.size() != number_digits + 1 + epoch_digits || text[number_digits] != '_')
        return std::nullopt;
    const auto zeros = std::min(text.find_first_not_of('0'), number_digits - 1);
    const auto after = parse_offset(text.substr(zeros, number_digits - zeros));
    const auto epoch = text.substr(number_digits + 1);
    if (!after || !is_lower_hex(epoch)) return std::nullopt;
    return stream_place{*after, std::string(epoch)};
}

std::string next_cursor(std::string_view shown) {
    const std::int64_t period = present_moment() / cursor_period_ms;
    return std::to_string(std::max(period, parse_offset(shown).value_or(0) + 1));
}

bool asks_to_close(const net::request& head) {
    return equals_ignoring_case(head.find("Stream-Closed").value_or(""), "true");
}

void tell_place(net::response& answer, const store::stream_bounds& bounds, store::offset_t after) {
    answer.set("Stream-Next-Offset", offset_text(after, bounds.epoch));
    if (bounds.is_closed && after >= bounds.head) answer.set("Stream-Closed", "true");
}

net::response answer_at_head(int status, const store::stream_bounds& bounds) {
    net::response answer(status);
    answer.set("Cache-Control", "no-store");
    tell_place(answer, bounds, bounds.head);
    return answer;
}

void add_common_headers(exchange& request) {
    expose_headers(
        request,
        "Stream-Next-Offset, Stream-Up-To-Date, Stream-Closed, Stream-Cursor, "
        "Stream-TTL, Stream-Expires-At, Stream-SSE-Data-Encoding, Producer-Epoch, "
        "Producer-Seq, Producer-Expected-Seq, Producer-Received-Seq"
    );
    keep_from_running(request);
}

} // namespace streamld::api::durable
