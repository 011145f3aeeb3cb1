#pragma once
// Writes and skips JSON text without building values. The caller owns the strings. Any thread.

#include <cstdint>
#include <string>
#include <string_view>

namespace streamld {

/// The position after the string literal that starts at `at`, or the size if it is unterminated.
constexpr std::size_t end_of_json_string(std::string_view text, std::size_t at) noexcept {
    for (++at; at < text.size(); ++at) {
        if (text[at] == '"') return at + 1;
        if (text[at] == '\\') ++at;
    }
    return text.size();
}

/// Appends `text` as a JSON string with its quotes; control characters are escaped, everything else
/// is kept.
void append_json_string(std::string& out, std::string_view text);

/// Raw line breaks can only stand between tokens of valid JSON; as spaces they keep a frame on one
/// line.
void append_on_one_line(std::string& out, std::string_view json);

void append_integer(std::string& out, std::int64_t value);

/// The shortest text that parses to `value`, which must be finite.
[[nodiscard]] std::string json_number(double value);

/// `{"a":1,...}` one member at a time, in the order of the calls. close() ends the object.
class json_object {
public:
    explicit json_object(std::string& out) : out_(out) { out_ += '{'; }

    json_object& text(std::string_view name, std::string_view value);
    json_object& number(std::string_view name, std::int64_t value);
    json_object& boolean(std::string_view name, bool value);
    json_object& raw(std::string_view name, std::string_view json); // `json` as it stands.
    json_object& on_one_line(std::string_view name, std::string_view json);

    void close() { out_ += '}'; }

private:
    void begin(std::string_view name);
    std::string& out_;
    bool is_first_ = true;
};

} // namespace streamld
