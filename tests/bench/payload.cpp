#include "bench/payload.hpp"

#include <stdexcept>

namespace streamld::bench {

namespace {

constexpr std::string_view mark = R"("at":")";
constexpr std::string_view quoted_mark = R"(\"at\":\")"; // ntfy sends a payload as a string.
constexpr std::size_t number_digits = 8;
constexpr std::size_t time_digits = 16;
constexpr std::size_t digits = number_digits + time_digits;
constexpr std::string_view closing = R"("})";

void write_hex(char* to, std::size_t width, std::uint64_t value) {
    for (std::size_t at = width; at-- > 0; value >>= 4)
        to[at] = "0123456789abcdef"[value & 15];
}

std::uint64_t read_hex(std::string_view text) {
    std::uint64_t value = 0;
    for (const char c : text) {
        const auto digit = c <= '9' ? c - '0' : c - 'a' + 10;
        value = value << 4 | static_cast<std::uint64_t>(digit);
    }
    return value;
}

} // namespace

void advance_to(std::uint32_t& position, stamp event) {
    if (event.number != position + 1)
        throw std::runtime_error(
            "event " + std::to_string(event.number) + " came after " + std::to_string(position)
        );
    ++position;
}

payload::payload(std::size_t bytes) {
    if (bytes < payload_bytes_min) throw std::runtime_error("a payload has at least 48 bytes");
    text_ = R"({"pad":")";
    const auto tail = 2 + mark.size() + digits + closing.size();
    text_.append(bytes - text_.size() - tail, 'x').append(R"(",)").append(mark);
    text_.append(digits, '0').append(closing);
}

std::string_view payload::stamped(stamp value) {
    char* at = text_.data() + text_.size() - closing.size() - digits;
    write_hex(at, number_digits, value.number);
    write_hex(at + number_digits, time_digits, static_cast<std::uint64_t>(value.sent_ns));
    return text_;
}

std::optional<stamp> stamp_finder::find(std::string_view message) {
    if (distance_from_end_ == 0) is_quoted_ = message.contains(quoted_mark);
    const std::string_view mark = is_quoted_ ? quoted_mark : bench::mark;
    if (message.size() < mark.size() + digits) return std::nullopt;
    const auto is_at = [&](std::size_t distance) {
        return distance <= message.size() && distance >= mark.size() + digits &&
               message.substr(message.size() - distance, mark.size()) == mark;
    };
    if (!is_at(distance_from_end_)) {
        const auto found = message.rfind(mark);
        if (found == std::string_view::npos || !is_at(message.size() - found)) return std::nullopt;
        distance_from_end_ = message.size() - found;
    }
    const auto text = message.substr(message.size() - distance_from_end_ + mark.size(), digits);
    return stamp{
        static_cast<std::uint32_t>(read_hex(text.substr(0, number_digits))),
        static_cast<std::int64_t>(read_hex(text.substr(number_digits)))};
}

} // namespace streamld::bench
