#include "base/json_string.hpp"

#include "base/char_set.hpp"

#include <array>
#include <charconv>
#include <cmath>

namespace streamld {

[[gnu::flatten]] void append_json_string(std::string& out, std::string_view text) {
    static constexpr char hex[] = "0123456789abcdef";
    static constexpr char_set unescaped([](unsigned char c) {
        return c >= 0x20 && c != '"' && c != '\\';
    });
    out += '"';
    for (;;) {
        const std::size_t plain = unescaped.count_leading(text);
        out.append(text.data(), plain);
        if (plain == text.size()) break;
        const auto c = static_cast<unsigned char>(text[plain]);
        text.remove_prefix(plain + 1);
        if (c == '"' || c == '\\') {
            out += '\\';
            out += static_cast<char>(c);
        } else {
            out += "\\u00";
            out += hex[c >> 4];
            out += hex[c & 15];
        }
    }
    out += '"';
}

void append_on_one_line(std::string& out, std::string_view json) {
    const std::size_t begin = out.size();
    out += json;
    // find(), not find_first_of(), which asks for each character singly: a third of a replay's
    // time.
    for (const char line_break : {'\n', '\r'})
        for (std::size_t at = out.find(line_break, begin); at != std::string::npos;
             at = out.find(line_break, at + 1))
            out[at] = ' ';
}

std::string json_number(double value) {
    // Without this choice, 100000 would become 1e+05.
    const bool is_moderate = std::abs(value) >= 1e-6 && std::abs(value) < 1e21;
    const auto format = is_moderate ? std::chars_format::fixed : std::chars_format::general;
    std::array<char, 32> text{};
    return {text.data(), std::to_chars(text.begin(), text.end(), value, format).ptr};
}

void append_integer(std::string& out, std::int64_t value) {
    std::array<char, 24> digits{};
    const auto [end, fault] = std::to_chars(digits.data(), digits.data() + digits.size(), value);
    out.append(digits.data(), static_cast<std::size_t>(end - digits.data()));
}

void json_object::begin(std::string_view name) {
    if (!is_first_) out_ += ',';
    is_first_ = false;
    append_json_string(out_, name);
    out_ += ':';
}

json_object& json_object::text(std::string_view name, std::string_view value) {
    begin(name);
    append_json_string(out_, value);
    return *this;
}

json_object& json_object::number(std::string_view name, std::int64_t value) {
    begin(name);
    append_integer(out_, value);
    return *this;
}

json_object& json_object::boolean(std::string_view name, bool value) {
    begin(name);
    out_ += value ? "true" : "false";
    return *this;
}

json_object& json_object::raw(std::string_view name, std::string_view json) {
    begin(name);
    out_ += json;
    return *this;
}

json_object& json_object::on_one_line(std::string_view name, std::string_view json) {
    begin(name);
    append_on_one_line(out_, json);
    return *this;
}

} // namespace streamld
