#pragma once
// Splits lines or server-sent events into payloads, for a streaming publish and for the publish
// command. The result does not depend on how the input arrives, except that input that is not text
// is refused as soon as that is known. A caller that takes all events after each add() buffers at
// most that input and one event. One thread.

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>

namespace streamld::api {

enum class split_format {
    json,  // Each line that is not blank is a payload, which the caller must validate.
    text,  // Each line becomes a JSON string.
    mixed, // A line that is not JSON becomes a JSON string.
    sse,   // The data of each message is converted like a mixed line, but JSON stays verbatim.
};

struct split_event {
    std::string payload;
    std::string key;         // The SSE event name, unless it is `message`.
    std::size_t line = 0;    // The line on which the payload starts, from 1.
    bool is_partial = false; // The line continues in the next event.
};

class event_splitter {
public:
    /// `payload_bytes_max` only bounds the buffers, with some room for a field name or an envelope.
    /// The caller must check the exact size of each payload.
    event_splitter(split_format format, std::size_t payload_bytes_max) noexcept
        : format_(format), payload_bytes_max_(payload_bytes_max) {}

    /// Makes next() replace the invalid bytes of text with U+FFFD, instead of throwing.
    void repair_text() noexcept { repairs_text_ = true; }

    /// Makes next() divide a text line whose payload would exceed the limit into several strings.
    void divide_long_lines() noexcept {
        divides_lines_ = format_ == split_format::text || format_ == split_format::mixed;
    }

    /// The number of the first line that was repaired, or 0.
    [[nodiscard]] std::size_t first_repaired_line() const noexcept { return first_repaired_line_; }

    [[nodiscard]] std::size_t repaired_lines() const noexcept { return repaired_lines_; }

    void add(std::string_view piece);

    /// The input that next() has not returned yet.
    [[nodiscard]] std::size_t buffered_bytes() const noexcept {
        return buffer_.size() - start_ + message_.payload.size();
    }

    /// Marks the regular end of the input, which completes a last line without a line break.
    void finish() noexcept { is_finished_ = true; }

    /// Returns the next complete event, if there is one. Throws problem on reaching invalid input.
    [[nodiscard]] std::optional<split_event> next();

    [[nodiscard]] std::size_t capacity() const noexcept { return buffer_.capacity(); }

    /// Frees the input that has already been split.
    void shrink();

private:
    std::optional<std::string_view> next_line();
    std::optional<split_event> read_field(std::string_view line);
    [[nodiscard]] std::string_view first_piece(std::string_view line) const;
    std::string to_json_payload(std::string_view text, std::size_t line, bool is_text = false);
    void check_size(std::size_t bytes, std::size_t line) const;
    std::optional<split_event> take_last_message();

    split_format format_;
    std::size_t payload_bytes_max_;
    std::string buffer_;
    std::string beginning_; // Of the input. It can be an error message of the source.
    const char* non_text_advice_ = nullptr;
    std::size_t start_ = 0;   // The position of the next line in buffer_.
    std::size_t scanned_ = 0; // This many bytes of that line contain no line break.
    std::size_t lines_ = 0;
    std::size_t first_repaired_line_ = 0;
    std::size_t repaired_lines_ = 0;
    bool repairs_text_ = false;
    bool divides_lines_ = false;
    bool is_within_line_ = false; // start_ follows a piece of a divided line.
    bool follows_piece_ = false;  // The previous event was partial.
    bool follows_cr_ = false;
    bool is_finished_ = false;
    bool ends_within_field_ = false; // The last line is an SSE field without a line break.
    split_event message_;            // The incomplete SSE message. Its line is 0 until it has data.
    bool has_messages_ = false;
};

} // namespace streamld::api
