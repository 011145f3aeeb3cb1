// The configuration file: `name = value` lines as Boost.Program_options reads them, and values in
// quotes. It is given one line after the other, since it stops at the first fault and does not tell
// where that is.

#include "base/ascii.hpp"
#include "base/nearest_word.hpp"
#include "base/text_file.hpp"
#include "config/sources.hpp"
#include "config/table.hpp"

#include <boost/program_options/errors.hpp>
#include <boost/program_options/options_description.hpp>
#include <boost/program_options/parsers.hpp>

#include <cstddef>
#include <optional>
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
std::size_t closing_quote(std::string_view line, std::size_t opening) {
    const char quote = line[opening];
    for (auto at = line.find(quote, opening + 1); at != std::string_view::npos;
         at = line.find(quote, at + 1))
        if (is_end_or_comment(line.substr(at + 1))) return at;
    throw std::invalid_argument("the closing quote is missing");
}

/// For Boost a # always begins a comment, which would cut a password in two.
void refuse_cut_value(std::string_view value) {
    const std::size_t mark = value.find('#');
    if (mark == std::string_view::npos || mark == 0) return;
    if (value[mark - 1] != ' ' && value[mark - 1] != '\t')
        throw std::invalid_argument("a value that contains # must be in quotes");
}

/// Boost knows no quotes, so a value in quotes is taken off the line.
std::optional<std::string> take_quoted_value(std::string& line) {
    const std::size_t equals = line.find('=');
    if (equals == std::string::npos || line.find('#') < equals) return std::nullopt;
    const std::size_t begin = line.find_first_not_of(" \t", equals + 1);
    if (begin == std::string::npos) return std::nullopt;
    if (line[begin] != '"' && line[begin] != '\'') {
        refuse_cut_value(std::string_view{line}.substr(begin));
        return std::nullopt;
    }
    const std::size_t end = closing_quote(line, begin);
    std::string value = line.substr(begin + 1, end - begin - 1);
    line.resize(begin);
    return value;
}

/// An empty name: the line is empty or a comment. Throws std::invalid_argument; never repeats the
/// line, which may be a piece of a key that does not belong here.
file_line parse_line(std::string line) {
    if (is_end_or_comment(line)) return {};
    const std::optional<std::string> quoted = take_quoted_value(line);
    namespace options = boost::program_options;
    try {
        std::istringstream text{line};
        const auto parsed = options::parse_config_file(text, options::options_description{}, true);
        if (parsed.options.empty()) // For Boost it is the title of a section.
            throw std::invalid_argument("[sections] are not supported; remove this line");
        const auto& option = parsed.options.front();
        return {option.string_key, quoted.value_or(option.value.front())};
    } catch (const options::error&) {
        throw std::invalid_argument("expected a line of the form `name = value`");
    }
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
