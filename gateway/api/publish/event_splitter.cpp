#include "api/publish/event_splitter.hpp"

#include "api/http/json_fault.hpp"
#include "api/http/problem.hpp"
#include "base/ascii.hpp"
#include "base/json_string.hpp"
#include "base/printable.hpp"
#include "base/text_file.hpp"
#include "base/utf8.hpp"
#include "encoding/message_data.hpp"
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

} // namespace

std::string event_splitter::to_json_payload(std::string_view text, std::size_t line) {
    const std::string_view start = line == 1 ? text.substr(0, 2) : "";
    if (start.find('\0') != std::string_view::npos || start == "\xFF\xFE" || start == "\xFE\xFF")
        throw line_problem(
            kind::invalid_payload,
            line,
            "the text is UTF-16 or binary; convert it to UTF-8 with iconv"
        );
    std::string payload;
    if (format_ == split_format::sse && is_json_data(text)) {
        payload = verbatim_payload(text);
    } else if (format_ == split_format::mixed && is_json_data(text)) {
        append_on_one_line(payload, text);
    } else if (store::is_utf8(text)) {
        append_json_string(payload, text);
    } else if (line == 1 && (is_compressed(text) || text.find('\0') != std::string_view::npos)) {
        throw line_problem(
            kind::invalid_payload,
            line,
            "the data is compressed or binary; send uncompressed UTF-8 text"
        );
    } else if (repairs_text_) {
        if (repaired_lines_++ == 0) first_repaired_line_ = line;
        payload = to_json_payload(replace_invalid_utf8(text), line);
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
}

std::optional<split_event> event_splitter::next() {
    while (const auto line = next_line()) {
        if (first_line_.empty()) first_line_ = line->substr(0, quoted_line_bytes_max);
        if (format_ == split_format::sse) {
            if (auto message = read_field(*line)) return message;
        } else if (format_ != split_format::json) {
            return split_event{to_json_payload(*line, lines_), {}, lines_};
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
    check_size(line.size(), lines_ + 1);
    const bool has_break = end != std::string_view::npos;
    if (!has_break && (!is_finished_ || line.empty())) {
        scanned_ = line.size();
        return std::nullopt;
    }
    follows_cr_ = has_break && rest[end] == '\r';
    start_ += line.size() + (has_break ? 1 : 0);
    scanned_ = 0;
    ++lines_;
    if (line.ends_with('\r')) line.remove_suffix(1);
    // Concatenated files can each have a byte-order mark.
    line = without_byte_order_mark(line);
    ends_within_field_ = !has_break && !trimmed(line).empty() && !line.starts_with(':');
    return line;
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
    if (first_line_.empty()) throw problem(kind::invalid_payload, detail);
    throw problem_with_input(
        kind::invalid_payload, detail + ", but it starts with: ", printable(first_line_)
    );
}

} // namespace streamld::api
