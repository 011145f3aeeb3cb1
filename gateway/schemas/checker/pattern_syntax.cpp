#include "schemas/checker/pattern_syntax.hpp"

#include "base/ascii.hpp"
#include "base/utf8.hpp"

#include <charconv>
#include <map>
#include <optional>

namespace streamld::schemas {

namespace {

constexpr std::uint64_t pcre2_count_max = 65'535;
constexpr std::uint64_t unbounded_count = 100'000'000; // No string of this length can be checked.

/// The engines know general categories only by their short names.
std::string property_name(std::string_view name) {
    // clang-format off
    static const std::map<std::string_view, std::string_view> short_names{
        {"Letter", "L"}, {"Cased_Letter", "LC"}, {"Uppercase_Letter", "Lu"},
        {"Lowercase_Letter", "Ll"}, {"Titlecase_Letter", "Lt"}, {"Modifier_Letter", "Lm"},
        {"Other_Letter", "Lo"}, {"Mark", "M"}, {"Combining_Mark", "M"}, {"Nonspacing_Mark", "Mn"},
        {"Spacing_Mark", "Mc"}, {"Enclosing_Mark", "Me"}, {"Number", "N"}, {"Decimal_Number", "Nd"},
        {"digit", "Nd"}, {"Letter_Number", "Nl"}, {"Other_Number", "No"}, {"Punctuation", "P"},
        {"punct", "P"}, {"Connector_Punctuation", "Pc"}, {"Dash_Punctuation", "Pd"},
        {"Open_Punctuation", "Ps"}, {"Close_Punctuation", "Pe"}, {"Initial_Punctuation", "Pi"},
        {"Final_Punctuation", "Pf"}, {"Other_Punctuation", "Po"}, {"Symbol", "S"},
        {"Math_Symbol", "Sm"}, {"Currency_Symbol", "Sc"}, {"Modifier_Symbol", "Sk"},
        {"Other_Symbol", "So"}, {"Separator", "Z"}, {"Space_Separator", "Zs"},
        {"Line_Separator", "Zl"}, {"Paragraph_Separator", "Zp"}, {"Other", "C"}, {"Control", "Cc"},
        {"cntrl", "Cc"}, {"Format", "Cf"}, {"Surrogate", "Cs"}, {"Private_Use", "Co"},
        {"Unassigned", "Cn"}, {"Assigned", "^Cn"}};
    // clang-format on
    if (name.starts_with("General_Category=") || name.starts_with("gc="))
        name.remove_prefix(name.find('=') + 1);
    const auto found = short_names.find(name);
    return std::string(found == short_names.end() ? name : found->second);
}

std::string code_point_escape(unsigned code_point) {
    std::string digits(8, '\0');
    const char* const end = std::to_chars(digits.data(), &digits.back(), code_point, 16).ptr;
    return "\\x{" + digits.substr(0, static_cast<std::size_t>(end - digits.data())) + '}';
}

/// The value of the \uXXXX at the start of the text, or 0 if there is none.
unsigned code_unit_at(std::string_view text) {
    unsigned unit = 0;
    if (text.size() >= 6 && text.starts_with("\\u"))
        std::from_chars(&text[2], &text[5] + 1, unit, 16);
    return unit;
}

bool is_high_surrogate(unsigned unit) {
    return (unit & 0xFC00U) == 0xD800U;
}

bool starts_with_class_escape(std::string_view text) {
    return text.size() >= 2 && text[0] == '\\' &&
           std::string_view("dDwWsSpP").find(text[1]) != std::string_view::npos;
}

/// Repeats an atom in blocks, for counts that PCRE2 does not accept.
std::string
repeat_in_blocks(const std::string& atom, std::uint64_t least, std::optional<std::uint64_t> most) {
    const auto times = [](const std::string& what, const char* from, std::uint64_t count) {
        return what + from + std::to_string(count) + '}';
    };
    const std::string block = "(?:" + times(atom, "{", pcre2_count_max) + ')';
    const std::string required =
        times(block, "{", least / pcre2_count_max) + times(atom, "{", least % pcre2_count_max);
    if (!most) return "(?:" + required + atom + "*)";
    const auto blocks = (*most - least) / pcre2_count_max;
    std::string optional =
        times(block, "{", blocks) + times(atom, "{0,", (*most - least) % pcre2_count_max);
    if (blocks > 0)
        optional += '|' + times(block, "{0,", blocks - 1) + times(atom, "{0,", pcre2_count_max - 1);
    return "(?:" + required + "(?:" + optional + "))";
}

class pattern_translator {
public:
    explicit pattern_translator(std::string_view source) : rest_(source) {}

    translated_pattern translate() {
        for (int depth = 0; !rest_.empty();) {
            const char first = rest_.front();
            if (depth == 0) result_.parts.emplace_back();
            std::string token = first == '\\'  ? take_escape(false)
                                : first == '[' ? take_class()
                                : first == '(' ? take_group_opening()
                                               : take_character();
            depth += static_cast<int>(first == '(') - static_cast<int>(first == ')');
            result_.parts.back() += with_count(std::move(token), first == ')');
        }
        return std::move(result_);
    }

private:
    std::string take(std::size_t count) {
        std::string taken(rest_.substr(0, count));
        rest_.remove_prefix(taken.size());
        return taken;
    }

    std::string take_character() {
        std::string character = take(1);
        while (!rest_.empty() && is_utf8_continuation(rest_.front()))
            character += take(1);
        return character;
    }

    /// Takes "{...}" if it follows, and returns what is between the braces.
    std::optional<std::string> take_braces() {
        const auto end = rest_.find('}');
        if (!rest_.starts_with('{') || end == std::string_view::npos) return std::nullopt;
        return take(end + 1).substr(1, end - 1);
    }

    void note_unsupported(const std::string& construct) {
        if (result_.unsupported.empty()) result_.unsupported = construct;
    }

    std::string take_code_unit(bool is_in_class) {
        const unsigned high = code_unit_at(rest_);
        std::string single = "\\x{" + take(6).substr(2) + '}';
        const unsigned low = code_unit_at(rest_);
        if (!is_high_surrogate(high) || (low & 0xFC00U) != 0xDC00U) return single;
        // In [\uD800-\uDBFF\uDC00-\uDFFF], the two in the middle are not a pair.
        if (is_in_class && rest_.substr(6).starts_with("-\\u") &&
            !is_high_surrogate(code_unit_at(rest_.substr(7))))
            return single;
        take(6);
        return code_point_escape(0x10000U + ((high & 0x3FFU) << 10U) + (low & 0x3FFU));
    }

    std::string take_escape(bool is_in_class) {
        if (rest_.starts_with("\\u") && !rest_.starts_with("\\u{"))
            return take_code_unit(is_in_class);
        std::string escape = take(1);
        escape += take_character();
        const char letter = escape.back();
        if (letter == 'u' || letter == 'x') {
            const auto digits = take_braces();
            return digits ? "\\x{" + *digits + '}' : escape + take(2);
        }
        if (letter == 'p' || letter == 'P') {
            const auto name = take_braces();
            return escape + (name ? '{' + property_name(*name) + '}' : take(1));
        }
        if (letter == 'c' && !rest_.empty() && is_letter_or_digit(rest_.front()))
            return code_point_escape(static_cast<unsigned>(take(1).front()) % 32);
        const std::string spaces = R"(\s\x0B\p{Z}\x{FEFF})";
        if (letter == 's') return is_in_class ? spaces : '[' + spaces + ']';
        if (letter == 'S' && !is_in_class) return "[^" + spaces + ']';
        // PCRE2 10.42 mishandles these three in a negated class that also has a \p.
        if (letter == 'S') return R"(\x00-\x08\x0E-\x1F\x21-\x{10FFFF})";
        if (letter == 'D' && is_in_class) return R"(\x00-/:-\x{10FFFF})";
        if (letter == 'W' && is_in_class) return R"(\x00-/:-@\[-\^`\{-\x{10FFFF})";
        if (letter == 'b' && is_in_class) return "\\x08";
        if (letter == 'v') return "\\x0B";
        if (letter == 'Z') return "\\z"; // As in Python.
        constexpr std::string_view supported = "0123456789AbBdDfknrStwWz";
        if (is_letter_or_digit(letter) && supported.find(letter) == std::string_view::npos)
            note_unsupported(escape);
        return escape;
    }

    std::string take_class() {
        if (rest_.starts_with("[^]")) return take(3).insert(2, "\\P{Any}");
        // In Python, []a] is a class of two characters.
        if (rest_.starts_with("[]") && rest_.find(']', 2) >= rest_.find('[', 2))
            return take(2).insert(1, "\\P{Any}");
        std::string result = take(1);
        for (bool follows_set = false; !rest_.empty() && rest_.front() != ']';) {
            const char first = rest_.front();
            // A hyphen next to a set such as \w does not form a range.
            const bool is_plain_hyphen =
                first == '-' && (follows_set || starts_with_class_escape(rest_.substr(1)));
            follows_set = starts_with_class_escape(rest_);
            if (first == '[' || is_plain_hyphen) result += '\\';
            result += first == '\\' ? take_escape(true) : take(1);
        }
        return result + take(1);
    }

    std::string take_group_opening() {
        for (const std::string_view known : {"(?:", "(?=", "(?!", "(?<=", "(?<!", "(?P<", "(?P="})
            if (rest_.starts_with(known)) return take(known.size());
        if (rest_.starts_with("(?<")) return take(3).insert(2, "P");
        if (rest_.starts_with("(?") || rest_.starts_with("(*")) {
            const auto end = rest_.find_first_not_of("ims-", 2);
            const bool has_flags = rest_[1] == '?' && end != std::string_view::npos &&
                                   (rest_[end] == ':' || rest_[end] == ')');
            if (has_flags)
                result_.has_inline_flags = true;
            else
                note_unsupported(std::string(rest_.substr(0, 2)) + "...)");
        }
        return take(1);
    }

    /// Rewrites a count after the token if it is too large for the engines.
    std::string with_count(std::string token, bool is_group) {
        const auto end = rest_.find_first_not_of("0123456789,", 1);
        if (!rest_.starts_with('{') || end == std::string_view::npos || rest_[end] != '}')
            return token;
        std::uint64_t least = 0;
        const auto [next, error] = std::from_chars(&rest_[1], &rest_[end], least);
        if (error != std::errc()) return token;
        std::uint64_t most = *next == ',' ? unbounded_count : least;
        if (*next == ',') std::from_chars(next + 1, &rest_[end], most);
        const bool is_bounded = most < unbounded_count;
        if (most < least || (is_bounded && most <= pcre2_count_max)) return token;
        if (!is_bounded && least <= pcre2_count_max) {
            take(end + 1);
            return token + '{' + std::to_string(least) + ",}";
        }
        if (is_group) return token;
        take(end + 1);
        if (rest_.starts_with('?')) take(1); // Laziness does not change whether there is a match.
        return repeat_in_blocks(token, least, is_bounded ? std::optional(most) : std::nullopt);
    }

    std::string_view rest_;
    translated_pattern result_;
};

} // namespace

translated_pattern translate_pattern(std::string_view source) {
    return pattern_translator(source).translate();
}

} // namespace streamld::schemas
