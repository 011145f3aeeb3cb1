#include "base/log_line.hpp"

#include "base/json_string.hpp"
#include "base/printable.hpp"
#include "base/utc_time.hpp"
#include "base/utf8.hpp"

#include <cstdio>

namespace streamld::log {

namespace {

std::string_view name_of(level severity) noexcept {
    switch (severity) {
    case level::debug:
        return "debug";
    case level::info:
        return "info";
    case level::warning:
        return "warning";
    case level::error:
        return "error";
    }
    return "error";
}

/// `2026-01-31T12:00:00.000Z`
std::string timestamp(std::chrono::system_clock::time_point at) {
    const auto since_1970 = at.time_since_epoch();
    const auto milliseconds =
        std::chrono::duration_cast<std::chrono::milliseconds>(since_1970).count();
    char fraction[16];
    std::snprintf(fraction, sizeof fraction, ".%03dZ", static_cast<int>(milliseconds % 1000));
    std::string text = utc_time(milliseconds / 1000);
    text.pop_back(); // Its Z.
    return text + fraction;
}

void append_escaped(std::string& line, std::string_view text) {
    std::string quoted;
    for (const char c : text) {
        if (c == '"' || c == '\\' || c == '\n') quoted.push_back('\\');
        quoted.push_back(c == '\n' ? 'n' : c);
    }
    line += printable(quoted);
}

void append_field(std::string& line, const field& each) {
    line.push_back(' ');
    append_escaped(line, each.name);
    line.push_back('=');
    const std::size_t begin = line.size();
    append_escaped(line, each.value);
    // Every escape has a backslash.
    if (!each.value.empty() && line.find_first_of(" =\\", begin) == std::string::npos) return;
    line.insert(begin, 1, '"');
    line.push_back('"');
}

std::string text_line(const entry& told) {
    std::string line = timestamp(told.at);
    line.push_back(' ');
    line += name_of(told.severity);
    line.push_back(' ');
    append_escaped(line, told.area);
    line.push_back(' ');
    append_escaped(line, told.message);
    for (const field& each : told.fields)
        if (!each.name.empty()) append_field(line, each);
    return line;
}

std::string json_line(const entry& told) {
    std::string line;
    json_object object{line};
    object.text("time", timestamp(told.at)).text("level", name_of(told.severity));
    object.text("area", told.area).text("message", replace_invalid_utf8(told.message));
    for (const field& each : told.fields) {
        if (each.name.empty()) continue;
        if (each.is_number) {
            object.raw(each.name, each.value);
        } else {
            object.text(each.name, replace_invalid_utf8(each.value));
        }
    }
    object.close();
    return printable(line);
}

} // namespace

std::string line_of(const entry& told, format form) {
    std::string line = form == format::json ? json_line(told) : text_line(told);
    line.push_back('\n');
    return line;
}

std::string_view journal_priority(level severity) noexcept {
    switch (severity) {
    case level::debug:
        return "<7>";
    case level::info:
        return "<6>";
    case level::warning:
        return "<4>";
    case level::error:
        return "<3>";
    }
    return "<3>";
}

} // namespace streamld::log
