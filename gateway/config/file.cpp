// Reads the config file: `name = value` lines, with optional quotes and # comments.

#include "base/ascii.hpp"
#include "base/nearest_word.hpp"
#include "base/text_file.hpp"
#include "config/sources.hpp"
#include "config/table.hpp"

#include <cstddef>
#include <sstream>
#include <stdexcept>

namespace streamld::app {

namespace {

struct file_line {
    std::string name;
    std::string value;
};

bool is_end_or_comment(std::string_view rest) {
    const std::string_view text = trimmed(rest);
    return text.empty() || text.front() == '#';
}

/// Where a value in quotes ends: at the first quote behind which there is nothing but a comment, so
/// that the value may have quotes of its own.
std::size_t closing_quote(std::string_view line) {
    const char quote = line.front();
    for (auto at = line.find(quote, 1); at != std::string_view::npos; at = line.find(quote, at + 1))
        if (is_end_or_comment(line.substr(at + 1))) return at;
    throw std::invalid_argument("the closing quote is missing");
}

constexpr std::string_view line_whitespace = " \t\r";

std::string_view before_comment(std::string_view text) {
    return trimmed(text.substr(0, text.find('#')), line_whitespace);
}

std::string_view parse_file_value(std::string_view text) {
    if (text.starts_with('"') || text.starts_with('\''))
        return text.substr(1, closing_quote(text) - 1);
    // Treating this # as the start of a comment could silently truncate a password.
    const std::size_t mark = text.find('#');
    if (mark != std::string_view::npos && mark > 0 && text[mark - 1] != ' ' &&
        text[mark - 1] != '\t')
        throw std::invalid_argument("a value that contains # must be in quotes");
    return before_comment(text);
}

/// Returns an empty name for a blank line or a comment. Throws std::invalid_argument, which never
/// quotes the line, because it may be part of a misplaced key.
file_line parse_line(std::string_view line) {
    if (is_end_or_comment(line)) return {};
    const std::string_view content = before_comment(line);
    if (content.starts_with('[') && content.ends_with(']'))
        throw std::invalid_argument("[sections] are not supported; remove this line");
    if (content.find('=') == std::string_view::npos)
        throw std::invalid_argument("expected a line of the form `name = value`");
    const std::size_t equals = line.find('=');
    const std::string_view name = trimmed(line.substr(0, equals), line_whitespace);
    return {std::string(name), std::string(parse_file_value(trimmed(line.substr(equals + 1))))};
}

/// What was probably meant as a name, and no piece of a key.
bool is_like_a_name(const file_line& line) {
    constexpr std::size_t name_max = 32;
    const bool has_value = !line.value.empty() && line.value != "="; // As base64 ends.
    return has_value && line.name.size() <= name_max && is_alphanumeric_or("-_", line.name);
}

class settings_file {
public:
    settings_file(const std::string& path, source_result& to) : path_(path), to_(to) {}

    void take(const std::string& text) {
        std::istringstream lines{text};
        std::string line;
        while (std::getline(lines, line)) {
            ++number_;
            if (line.ends_with('\r')) line.pop_back();
            try {
                take_line(parse_line(line));
            } catch (const std::invalid_argument& fault) {
                to_.faults.push_back(here() + fault.what());
            }
        }
    }

private:
    void take_line(const file_line& line) {
        if (line.name.empty()) return;
        const setting* const row = find_setting(line.name);
        if (row == nullptr) return tell_of_unknown(line);
        std::vector<given_value>& given = to_.values[row->name];
        if (!given.empty() && !row->is_list)
            throw std::invalid_argument(row->name + " is already set on an earlier line");
        given.push_back({line.value, here() + row->name});
    }

    void tell_of_unknown(const file_line& line) {
        if (lower_case(line.name) == "config")
            throw std::invalid_argument("a config file cannot include another config file");
        if (line.name.find("\xC2\xA0") != std::string::npos)
            throw std::invalid_argument(
                "the line contains a no-break space; replace it with a normal space"
            );
        if (!is_like_a_name(line)) throw std::invalid_argument("unknown setting");
        throw std::invalid_argument(
            line.name + " is not a setting" + did_you_mean(nearest_setting(line.name))
        );
    }

    [[nodiscard]] std::string here() const { return path_ + ":" + std::to_string(number_) + ": "; }

    const std::string& path_;
    source_result& to_;
    std::size_t number_ = 0;
};

} // namespace

void read_file(const std::string& path, source_result& to) {
    try {
        settings_file(path, to).take(read_text_file(path));
    } catch (const std::invalid_argument& fault) {
        to.faults.push_back("the config file " + path + " cannot be read: " + fault.what());
    }
}

} // namespace streamld::app
