#include "net/websocket_parser.hpp"

#include "base/deflate.hpp"
#include "store/common/json_text.hpp"

#include <algorithm>
#include <cstring>
#include <utility>

namespace streamld::net {

namespace {

enum opcode_value : std::uint8_t {
    continuation = 0x0,
    text_data = 0x1,
    binary_data = 0x2,
    close_control = 0x8,
    ping_control = 0x9,
    pong_control = 0xa,
};

enum close_code_value : std::uint16_t {
    protocol_error = 1002,
    bad_payload = 1007,
    too_big = 1009,
};

constexpr std::uint8_t reserved_bits = 0x70;
constexpr std::uint8_t deflated_bit = 0x40;

constexpr std::size_t start_bytes = 2;
constexpr std::size_t mask_bytes = 4;
constexpr std::uint64_t control_bytes_max = 125;

constexpr std::uint8_t two_bytes_follow = 126;
constexpr std::uint8_t eight_bytes_follow = 127;

bool is_known(std::uint8_t opcode) noexcept {
    return opcode <= binary_data || (opcode >= close_control && opcode <= pong_control);
}

/// Codes that may stand in a close frame (RFC 6455, 7.4, and IANA's list).
bool is_close_code(unsigned code) noexcept {
    return (code >= 1000 && code <= 1003) || (code >= 1007 && code <= 1014) ||
           (code >= 3000 && code <= 4999);
}

/// Takes the mask from bytes that begin where the mask does.
void unmask(char* bytes, std::size_t count, const std::array<unsigned char, 4>& mask) noexcept {
    std::uint64_t wide_mask = 0;
    std::memcpy(&wide_mask, mask.data(), mask_bytes);
    std::memcpy(reinterpret_cast<char*>(&wide_mask) + mask_bytes, mask.data(), mask_bytes);
    std::size_t at = 0;
    for (std::uint64_t eight = 0; at + sizeof eight <= count; at += sizeof eight) {
        std::memcpy(&eight, bytes + at, sizeof eight);
        eight ^= wide_mask;
        std::memcpy(bytes + at, &eight, sizeof eight);
    }
    for (; at < count; ++at)
        bytes[at] = static_cast<char>(bytes[at] ^ mask[at % mask_bytes]);
}

} // namespace

std::uint8_t websocket_parser::opcode() const noexcept {
    return header_[0] & 0x0f;
}

bool websocket_parser::is_control() const noexcept {
    return opcode() >= close_control;
}

bool websocket_parser::is_final() const noexcept {
    return (header_[0] & 0x80) != 0;
}

std::string websocket_parser::take_message() noexcept {
    return std::exchange(message_, {});
}

void websocket_parser::refuse(std::uint16_t code) noexcept {
    if (close_code_ == 0) close_code_ = code;
}

websocket_parser::found websocket_parser::take(std::string_view& input) {
    while (close_code_ == 0) {
        if (!is_in_payload_) {
            if (!take_header(input)) break;
            begin_frame();
            if (close_code_ != 0) break;
            if (opcode() == binary_data) return found::binary;
        }
        if (!take_payload(input)) break;
        const found whole = end_frame();
        if (whole != found::nothing) return whole;
    }
    return close_code_ == 0 ? found::nothing : found::violation;
}

std::size_t websocket_parser::header_bytes() const noexcept {
    if (header_at_ < start_bytes) return start_bytes;
    const std::uint8_t length = header_[1] & 0x7f;
    const std::size_t follow = length == two_bytes_follow     ? 2
                               : length == eight_bytes_follow ? 8
                                                              : 0;
    return start_bytes + follow + mask_bytes;
}

/// True once the header is whole and may stand here.
bool websocket_parser::take_header(std::string_view& input) {
    while (header_at_ < header_bytes()) {
        if (input.empty()) return false;
        header_[header_at_++] = static_cast<unsigned char>(input.front());
        input.remove_prefix(1);
        if (header_at_ == start_bytes) judge_start();
        if (close_code_ != 0) return false;
    }
    header_at_ = 0;
    return true;
}

/// Everything that the first two bytes tell (RFC 6455, 5.2 to 5.5).
void websocket_parser::judge_start() noexcept {
    const bool begins_message = opcode() == text_data || opcode() == binary_data;
    const std::uint8_t allowed = may_be_deflated_ && begins_message ? deflated_bit : 0;
    const bool has_reserved_bits = (header_[0] & reserved_bits & ~allowed) != 0;
    const bool is_masked = (header_[1] & 0x80) != 0;
    if (has_reserved_bits || !is_masked || !is_known(opcode())) return refuse(protocol_error);
    if (is_control()) {
        if (!is_final() || (header_[1] & 0x7f) > control_bytes_max) refuse(protocol_error);
    } else if ((opcode() == continuation) != is_in_message_) {
        refuse(protocol_error);
    }
}

void websocket_parser::begin_frame() noexcept {
    const unsigned char* next = header_.data() + start_bytes;
    const std::uint8_t length = header_[1] & 0x7f;
    remaining_ = length;
    if (length >= two_bytes_follow) {
        remaining_ = 0;
        for (int left = length == two_bytes_follow ? 2 : 8; left > 0; --left)
            remaining_ = remaining_ << 8 | *next++;
        const std::uint64_t least = length == two_bytes_follow ? two_bytes_follow : 0x10000;
        const bool has_highest_bit = remaining_ >> 63 != 0;
        if (remaining_ < least || has_highest_bit) return refuse(protocol_error);
    }
    std::memcpy(mask_.data(), next, mask_bytes);
    is_in_payload_ = true;
    if (is_control()) {
        control_.clear();
        return;
    }
    if (!is_in_message_) {
        message_.clear();
        message_bytes_ = 0;
        is_text_ = opcode() == text_data;
        is_deflated_ = (header_[0] & deflated_bit) != 0;
        characters_ = {};
    }
    is_in_message_ = !is_final();
    // The announced size tells; there is no need to wait for the bytes.
    if (remaining_ > message_bytes_max_ - message_bytes_) return refuse(too_big);
    message_bytes_ += static_cast<std::size_t>(remaining_);
}

/// True once the frame's payload is whole.
bool websocket_parser::take_payload(std::string_view& input) {
    const auto count = static_cast<std::size_t>(std::min<std::uint64_t>(remaining_, input.size()));
    if (is_control() || is_text_) {
        std::string& into = is_control() ? control_ : message_;
        const std::size_t before = into.size();
        into.append(input.substr(0, count));
        unmask(into.data() + before, count, mask_);
        std::rotate(mask_.begin(), mask_.begin() + count % mask_bytes, mask_.end());
        const std::string_view came = std::string_view{into}.substr(before);
        const bool is_final_form = !is_control() && !is_deflated_;
        if (is_final_form && !characters_.take(came)) refuse(bad_payload);
    }
    input.remove_prefix(count);
    remaining_ -= count;
    return remaining_ == 0 && close_code_ == 0;
}

websocket_parser::found websocket_parser::end_frame() {
    is_in_payload_ = false;
    switch (opcode()) {
    case ping_control:
        return found::ping;
    case pong_control:
        return found::pong;
    case close_control:
        judge_close();
        return close_code_ == 0 ? found::close : found::violation;
    default:
        break;
    }
    if (is_in_message_ || !is_text_) return found::nothing;
    end_text();
    return close_code_ == 0 ? found::text : found::violation;
}

void websocket_parser::end_text() {
    if (is_deflated_) {
        const auto fault = inflate_message(message_, message_bytes_max_);
        if (fault) return refuse(fault == inflation_fault::too_large ? too_big : bad_payload);
        if (!characters_.take(message_)) return refuse(bad_payload);
    }
    if (!characters_.is_complete()) refuse(bad_payload);
}

void websocket_parser::judge_close() noexcept {
    if (control_.empty()) return;
    if (control_.size() < 2) return refuse(protocol_error);
    const unsigned code =
        static_cast<unsigned char>(control_[0]) * 256U + static_cast<unsigned char>(control_[1]);
    const bool is_text = store::is_utf8(std::string_view{control_}.substr(2));
    if (!is_close_code(code) || !is_text) refuse(protocol_error);
}

} // namespace streamld::net
