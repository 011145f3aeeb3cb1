// Short texts: names, patterns, cursors, moments, and the encodings of bytes.
#include "api/http/parameters.hpp"
#include "base/base64.hpp"
#include "base/json_string.hpp"
#include "base/moment.hpp"
#include "base/name_pattern.hpp"
#include "base/percent_encoding.hpp"
#include "fuzz/oracle.hpp"
#include "fuzz/second_parser.hpp"
#include "fuzz/targets.hpp"
#include "hub/pattern/journal_position.hpp"
#include "store/common/encoding.hpp"
#include "store/common/json_text.hpp"

#include <charconv>
#include <ctime>

namespace streamld::fuzz {

namespace {

bool has_control_character(std::string_view utf8) {
    unsigned char last = 0;
    for (const unsigned char byte : utf8) {
        if (byte < 0x20 || byte == 0x7f || (last == 0xc2 && byte < 0xa0)) return true;
        last = byte;
    }
    return false;
}

/// Without going back: the two ends must fit, and the parts between them come in their order.
bool has_parts_of(std::string_view pattern, std::string_view name) {
    if (!contains(pattern, "*")) return pattern == name;
    const auto first = take_part(pattern, "*");
    if (take_bytes(name, first.size()) != first) return false;
    while (contains(pattern, "*")) {
        const auto part = take_part(pattern, "*");
        if (!contains(name, part)) return false;
        take_part(name, part);
    }
    return name.ends_with(pattern);
}

std::optional<store::offset_t> offset_by_library(std::string_view text) {
    store::offset_t number = -1;
    std::from_chars(text.begin(), text.end(), number);
    if (number < 0 || number > store::offset_max || std::to_string(number) != text) return {};
    return number;
}

/// Of the one form that the C library reads, too.
std::optional<std::int64_t> moment_by_library(std::string_view text) {
    if (text.size() < 20 || text[10] != 'T' || text[16] != ':' || contains(text, " ")) return {};
    const std::string terminated(text);
    std::tm parts{};
    const char* const end = ::strptime(terminated.c_str(), "%Y-%m-%dT%H:%M:%S%z", &parts);
    if (end == nullptr || *end != '\0') return {};
    const auto ahead = parts.tm_gmtoff;
    return std::max<std::int64_t>(0, (::timegm(&parts) - ahead) * 1000);
}

std::string written_by(void (*append)(std::string&, std::string_view), std::string_view bytes) {
    std::string text;
    append(text, bytes);
    return text;
}

void require_round_trips(std::string_view bytes) {
    const auto base64 = written_by(append_base64, bytes);
    require(store::from_base64(base64) == bytes, "bytes survive base64");
    require(decode_base64url(written_by(append_base64url, bytes)) == bytes, "and base64url");
    require(percent_decode(percent_encode(bytes), true) == bytes, "and a URL");
    require(percent_decode(form_encode(bytes), true) == bytes, "and a form");
    const auto header = header_encode(bytes);
    require(
        percent_decode(header, false) == bytes && !has_control_character(header), "and a header"
    );
    const bool survives = spells(written_by(append_json_string, bytes), boost::json::string(bytes));
    require(survives == store::is_utf8(bytes), "UTF-8 survives a JSON string, and nothing else");
}

} // namespace

bool try_names(std::string_view input) {
    const bool is_text = store::is_utf8(input);
    const bool is_name = is_text && !input.empty() && input.size() <= 512 &&
                         !has_control_character(input) && input != "." && input != "..";
    require(store::is_valid_name(input) == is_name, "a name is what the protocol says");
    return is_name;
}

bool try_name_patterns(std::string_view input) {
    const auto pattern = take_part(input);
    const bool is_covered = covers(pattern, input);
    require(is_covered == has_parts_of(pattern, input), "a second matcher agrees");
    return is_covered;
}

bool try_cursors(std::string_view input) {
    const auto offset = api::parse_offset(input);
    require(offset == offset_by_library(input), "an offset is a number in its one spelling");
    const auto position = parse_position(input);
    if (!position || input == "0") return offset.has_value();
    const auto again = parse_position(position_text(*position)).value();
    require(
        again.epoch == position->epoch && again.place == position->place,
        "a position survives its text"
    );
    require(
        again.began ==
            (position->began > again.place.entry || again.since > 0 ? position->began : 0),
        "so does a beginning that lies ahead"
    );
    return true;
}

bool try_moments(std::string_view input) {
    constexpr std::int64_t now = 1'800'000'000'000;
    const auto moment = parse_moment(input, now);
    if (!moment) return false;
    require(*moment >= 0 && *moment <= std::int64_t{1} << 53, "JSON can carry a moment");
    require(!input.starts_with('-') || *moment <= now, "an age lies in the past");
    require(moment_by_library(input).value_or(*moment) == *moment, "the C library agrees");
    return true;
}

bool try_encodings(std::string_view input) {
    require_round_trips(input);
    if (const auto bytes = decode_base64url(input))
        require(written_by(append_base64url, *bytes) == input, "base64url has one spelling");
    if (const auto bytes = store::from_base64(input))
        require(store::to_base64(*bytes).size() == input.size(), "base64 loses no byte");
    return percent_decode(input, true).has_value();
}

} // namespace streamld::fuzz
