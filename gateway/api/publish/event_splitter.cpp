#include "api/publish/event_splitter.hpp"

#include "api/http/json_fault.hpp"
#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/printable.hpp"
#include "base/text_file.hpp"
#include "base/utf8.hpp"
#include "encoding/message_data.hpp"
#include "store/common/file_kind.hpp"
#include "store/common/json_text.hpp"
#include "store/event.hpp"

#include <algorithm>
#include <utility>

namespace streamld::api {

namespace {

// This is enough for an envelope whose key and stream name consist of escape sequences.
constexpr std::size_t line_overhead_bytes_max = 8192;
constexpr std::size_t quoted_line_bytes_max = 200;

/// A piece of text such as " 42" does not count, because readers would lose its white space.
bool is_json_data(std::string_view text) {
    const std::string_view value = trimmed(text, " \t\r\n");
    return (value.size() == text.size() || value.starts_with('{') || value.starts_with('[')) &&
           store::check_json(text, store::json_depth_max);
}

/// True if only its end keeps the text from being a JSON object, array or string.
bool is_start_of_json(std::string_view text) {
    constexpr std::size_t token_bytes_max = 6; // The fault of a cut token is at its start.
    const auto check = store::check_json(text, store::json_depth_max);
    return begins_like_json(text) && (check || check.at + token_bytes_max >= text.size());
}

/// Returns the longest prefix of whole characters whose JSON string fits in `bytes_max`.
std::string_view longest_piece(std::string_view text, std::size_t bytes_max) {
    constexpr std::size_t quote_bytes = 2;
    constexpr std::string_view replacement = "\uFFFD";
    std::string quoted;
    std::size_t size = 0;
    for (std::size_t bytes = quote_bytes; size < text.size();) {
        const std::size_t valid = utf8_character_size(text.substr(size));
        quoted.clear();
        append_json_string(quoted, valid > 0 ? text.substr(size, valid) : replacement);
        bytes += quoted.size() - quote_bytes;
        if (bytes > bytes_max && size > 0) break;
        size += std::max<std::size_t>(valid, 1);
    }
    return text.substr(0, size);
}

} // namespace

std::string event_splitter::to_json_payload(std::string_view text, std::size_t line, bool is_text) {
    std::string payload;
    if (format_ == split_format::sse && is_json_data(text)) {
        payload = verbatim_payload(text);
    } else if (format_ == split_format::mixed && !is_text && is_json_data(text)) {
        append_on_one_line(payload, text);
    } else if (store::is_utf8(text)) {
        append_json_string(payload, text);
    } else if (repairs_text_) {
        if (repaired_lines_++ == 0) first_repaired_line_ = line;
        payload = to_json_payload(replace_invalid_utf8(text), line, is_text);
    } else {
        throw line_problem(
            kind::invalid_payload, line, "the text is not valid UTF-8; convert it with iconv"
        );
    }
    return payload;
}

void event_splitter::shrink() {
    buffer_.erase(0, std::exchange(start_, 0));
    buffer_.shrink_to_fit();
}

void event_splitter::add(std::string_view piece) {
    buffer_.erase(0, std::exchange(start_, 0));
    if (piece.empty() && buffer_.empty()) buffer_.shrink_to_fit(); // The writer is idle.
    buffer_ += piece;
    if (beginning_.size() >= store::file_kind_bytes || piece.empty()) return;
    beginning_ += piece.substr(0, store::file_kind_bytes - beginning_.size());
    if (format_ != split_format::json) non_text_advice_ = describe_non_text(beginning_);
}

std::optional<split_event> event_splitter::next() {
    if (non_text_advice_ != nullptr)
        throw line_problem(
            kind::invalid_payload,
            1,
            std::string("the input is not lines of text; ") + non_text_advice_
        );
    while (const auto line = next_line()) {
        if (format_ == split_format::sse) {
            if (auto message = read_field(*line)) return message;
        } else if (format_ != split_format::json) {
            const bool is_piece = std::exchange(follows_piece_, is_within_line_) || is_within_line_;
            return split_event{
                to_json_payload(*line, lines_, is_piece), {}, lines_, is_within_line_};
        } else if (!trimmed(*line, " \t\r").empty()) {
            return split_event{std::string(*line), {}, lines_};
        }
    }
    if (is_finished_ && format_ == split_format::sse) return take_last_message();
    return std::nullopt;
}

std::optional<std::string_view> event_splitter::next_line() {
    if (start_ < buffer_.size() && std::exchange(follows_cr_, false) && buffer_[start_] == '\n')
        ++start_;
    const std::string_view rest = std::string_view(buffer_).substr(start_);
    // Only in SSE does CR alone end a line. In a log, it redraws a progress bar.
    const std::size_t end = format_ == split_format::sse ? rest.find_first_of("\r\n", scanned_)
                                                         : rest.find('\n', scanned_);
    std::string_view line = rest.substr(0, end);
    const bool has_break = end != std::string_view::npos;
    const std::size_t line_bytes = line.size();
    const bool is_complete = has_break || (is_finished_ && !line.empty());
    if (!is_complete && line_bytes <= payload_bytes_max_ + line_overhead_bytes_max) {
        scanned_ = line_bytes;
        return std::nullopt;
    }
    if (line.ends_with('\r')) line.remove_suffix(1);
    if (!is_within_line_) {
        ++lines_;
        // Concatenated files can each have a byte-order mark.
        line = without_byte_order_mark(line);
    }
    scanned_ = 0;
    const std::string_view piece = first_piece(line);
    is_within_line_ = piece.size() < line.size();
    if (is_within_line_) {
        start_ = static_cast<std::size_t>(piece.data() - buffer_.data()) + piece.size();
        return piece;
    }
    check_size(line_bytes, lines_);
    follows_cr_ = has_break && rest[end] == '\r';
    start_ += line_bytes + (has_break ? 1 : 0);
    ends_within_field_ = !has_break && !trimmed(line).empty() && !line.starts_with(':');
    return line;
}

/// Returns the whole line unless it must be divided. An incomplete line is longer than the limit,
/// so its missing end does not change the result.
std::string_view event_splitter::first_piece(std::string_view line) const {
    constexpr std::size_t escape_bytes_max = 6;
    if (!divides_lines_ || (line.size() + 1) * escape_bytes_max <= payload_bytes_max_) return line;
    if (line.size() < payload_bytes_max_ && store::is_utf8(line)) {
        std::string quoted; // This is much faster than the search for a piece.
        append_json_string(quoted, line);
        if (quoted.size() <= payload_bytes_max_) return line;
    }
    if (format_ == split_format::mixed && !is_within_line_ &&
        (line.size() > payload_bytes_max_ ? is_start_of_json(line.substr(0, payload_bytes_max_))
                                          : is_json_data(replace_invalid_utf8(line))))
        return line;
    return longest_piece(line, payload_bytes_max_);
}

std::optional<split_event> event_splitter::read_field(std::string_view line) {
    if (line.empty()) {
        split_event event = std::exchange(message_, {});
        if (event.line == 0) return std::nullopt;
        has_messages_ = true;
        event.payload = to_json_payload(event.payload, event.line);
        return event;
    }
    const std::string_view name = line.substr(0, line.find(':'));
    std::string_view value = line.substr(std::min(name.size() + 1, line.size()));
    if (value.starts_with(' ')) value.remove_prefix(1);
    if (name == "event") {
        if (!value.empty() && !store::is_valid_key(value))
            throw line_problem(
                kind::invalid_name,
                lines_,
                "an event name must be at most 512 bytes of UTF-8 without control characters"
            );
        message_.key = value == "message" ? std::string_view{} : value;
    } else if (name == "data") {
        if (message_.line == 0)
            message_.line = lines_;
        else
            message_.payload += '\n';
        check_size(message_.payload.size() + value.size(), message_.line);
        message_.payload += value;
    }
    return std::nullopt;
}

void event_splitter::check_size(std::size_t bytes, std::size_t line) const {
    if (bytes <= payload_bytes_max_ + line_overhead_bytes_max) return;
    throw line_problem(
        kind::payload_too_large,
        line,
        "the payload exceeds the limit of " + std::to_string(payload_bytes_max_) + " bytes"
    );
}

// A pipe ends normally even if its source failed, so these are the only signs of that failure.
// Some servers omit the last blank line, so that alone is not a failure.
std::optional<split_event> event_splitter::take_last_message() {
    const bool has_data = message_.line != 0;
    const bool is_partial_object =
        message_.payload.starts_with('{') && !is_json_data(message_.payload);
    if (has_data && !ends_within_field_ && !is_partial_object) return read_field("");
    if (has_data || !message_.key.empty() || (has_messages_ && ends_within_field_))
        throw line_problem(
            kind::invalid_payload,
            lines_,
            "the input ends within a message, which was not stored; a message must end with a "
            "blank line"
        );
    if (has_messages_) return std::nullopt;
    const std::string detail =
        "the input has no server-sent events; they are UTF-8 lines that start with `data:`";
    std::string_view start = trimmed(without_byte_order_mark(beginning_), "\r\n");
    start = start.substr(0, std::min(start.find_first_of("\r\n"), quoted_line_bytes_max));
    if (start.empty()) throw problem(kind::invalid_payload, detail);
    throw problem_with_input(
        kind::invalid_payload, detail + ", but it starts with: ", printable(start)
    );
}

} // namespace streamld::api
