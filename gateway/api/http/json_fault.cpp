#include "api/http/json_fault.hpp"

#include "base/ascii.hpp"
#include "store/common/file_kind.hpp"
#include "store/event.hpp"

#include <boost/algorithm/string/replace.hpp>

#include <algorithm>
#include <iterator>

namespace streamld::api {

namespace {

constexpr std::string_view white_space = " \t\r\n";

struct sign {
    std::string_view begins_with;
    const char* cure;
};

constexpr const char* not_text_advice =
    "the data is binary, not text; specify its type with -H 'Content-Type: ...'";
constexpr const char* encoded =
    "the text is percent-encoded; with curl, use --json instead of --data-urlencode";
constexpr const char* comment = "JSON does not allow comments: remove them";
constexpr const char* no_number = "JSON does not allow NaN or Infinity: send null instead";
constexpr const char* python = "this looks like a Python literal: use json.dumps()";
constexpr const char* curly_quotes = "these are typographic quotes: replace them with \"";

/// How texts begin that are no JSON as a whole.
constexpr sign beginnings[] = {
    {"%7B", encoded},
    {"%5B", encoded},
    {"```", "the text is a Markdown code block: send only its content"},
    {"<", "the text looks like HTML or XML; specify its type with -H 'Content-Type: ...'"},
};

constexpr sign comments[] = {{"//", comment}, {"/*", comment}, {"#", comment}};

/// What stands in the place of a value or name; in lower case.
constexpr sign words[] = {
    {"nan", no_number},
    {"inf", no_number},
    {"none", python},
    {"true", python},
    {"false", python},
    {"undefined", "JSON does not allow undefined: send null or omit the field"},
    {"$", "the shell did not expand this variable, because it is inside single quotes"},
    {"'", "JSON requires double quotes; if your shell removes them, use curl --json @FILE"},
    {"\\", "a backslash in a string must be written as \\\\"},
    {"\n", "a line break in a string must be written as \\n"},
    {"\t", "a tab in a string must be written as \\t"},
    {"\xC2\xA0", "this is a no-break space: replace it with an ordinary space"},
    {"\xE2\x80\x98", curly_quotes},
    {"\xE2\x80\x99", curly_quotes},
    {"\xE2\x80\x9C", curly_quotes},
    {"\xE2\x80\x9D", curly_quotes},
};

template <std::size_t Size>
const char* find_sign(const sign (&signs)[Size], std::string_view text) {
    const auto* const found =
        std::find_if(std::begin(signs), std::end(signs), [text](const sign& one) {
            return text.starts_with(one.begins_with);
        });
    return found == std::end(signs) ? nullptr : found->cure;
}

/// A whole value stands before `rest`.
const char* cure_of_rest(std::string_view before, std::string_view rest) {
    if (rest.starts_with(',')) return "there is a comma after the value: remove it";
    if (before.ends_with('\r')) return "the lines end with CR only: use LF line endings";
    const bool is_next_value = std::string_view("{[\"").find(rest.front()) != rest.npos ||
                               white_space.find(before.back()) != rest.npos;
    if (!is_next_value) return nullptr;
    return "to publish a batch, send one value on each line with -H 'Content-Type: "
           "application/x-ndjson' --data-binary @FILE (curl -d removes line breaks)";
}

/// Names what shell commands print for a number: bc, printf in many locales, date, or a failure.
const char* number_advice(std::string_view before, std::string_view rest) {
    const auto is_digit = [](char c) { return c >= '0' && c <= '9'; };
    const auto ends_in_digit = [&](std::string_view text) {
        return !text.empty() && is_digit(text.back());
    };
    // Inside an object, the error is after a decimal comma. Otherwise it is at the comma.
    const bool has_decimal_comma =
        before.ends_with(',')
            ? ends_in_digit(before.substr(0, before.size() - 1)) && is_digit(rest[0])
            : ends_in_digit(before) && rest[0] == ',' && ends_in_digit(rest.substr(0, 2));
    if (has_decimal_comma)
        return "the number has a decimal comma: write 0.5 instead of 0,5 (in a shell, set "
               "LC_ALL=C)";
    if (rest[0] == '.' && !ends_in_digit(before) && ends_in_digit(rest.substr(0, 2)))
        return "a number needs a digit before the decimal point: write 0.5 instead of .5";
    if (before.ends_with('0') && is_digit(rest[0])) return "a number cannot have a leading zero";
    if (rest[0] == '+' && !ends_in_digit(before)) return "a number cannot have a plus sign";
    const auto previous = trimmed(before, white_space);
    const bool expects_value =
        previous.ends_with(':') || previous.ends_with('[') || previous.ends_with(',');
    if ((expects_value && rest[0] == ',') || (previous.ends_with(':') && rest[0] == '}'))
        return "a value is missing, perhaps because a shell variable is empty";
    return nullptr;
}

const char* cure_of(std::string_view text, std::size_t at) {
    if (const char* const advice = describe_non_text(text)) return advice;
    if (const char* const cure = find_sign(beginnings, text)) return cure;
    if (!store::is_utf8(text))
        return at == 0 ? not_text_advice
                       : "the text may be Latin-1 (Windows-1252): convert it to UTF-8; in "
                         "PowerShell, add -ContentType 'application/json; charset=utf-8'";
    const auto before = text.substr(0, at);
    const auto rest = text.substr(at);
    if (rest.empty()) return nullptr;
    if (const char* const cure = find_sign(comments, rest)) return cure;
    if (const char* const advice = number_advice(before, rest)) return advice;
    if (store::check_json(before, store::json_depth_max)) return cure_of_rest(before, rest);
    const bool is_end = rest.front() == '}' || rest.front() == ']';
    if (is_end && trimmed(before, white_space).ends_with(','))
        return "there is a trailing comma: remove it, or add the missing value";
    if (const char* const cure = find_sign(words, lower_case(rest.substr(0, 16)))) return cure;
    if (is_letter_or_digit(rest.front()) && rest.front() > '9')
        return "field names and strings must be in double quotes; if your shell removes them, use "
               "curl --json @FILE";
    return nullptr;
}

} // namespace

bool begins_like_json(std::string_view text) {
    return trimmed(text, white_space).find_first_of("{[\"") == 0;
}

const char* describe_non_text(std::string_view start) {
    switch (store::classify_file(start).is) {
    case store::file_kind::utf16:
        return "the text is UTF-16: save it as UTF-8 (in PowerShell, use Out-File -Encoding utf8)";
    case store::file_kind::compressed:
        return "the data is compressed: send it uncompressed";
    case store::file_kind::binary:
        return not_text_advice;
    case store::file_kind::text:
        break;
    }
    return nullptr;
}

std::string describe_fault(std::string_view text, const store::json_check& check) {
    std::string message = std::string(check.fault) + " at byte " + std::to_string(check.at);
    if (const char* const cure = cure_of(text, check.at)) message.append("; ").append(cure);
    return message;
}

std::string describe_line_error(std::string_view line, const store::json_check& check) {
    std::string message = describe_fault(line, check);
    boost::replace_first(message, "--json", "--data-binary");
    boost::replace_first(message, "application/json;", "application/x-ndjson;");
    boost::replace_first(
        message, "specify its type", "publish it as one event to /streams/{name}/events"
    );
    return message;
}

} // namespace streamld::api
