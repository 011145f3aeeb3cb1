#include "encoding/json_members.hpp"

#include "base/ascii.hpp"
#include "base/json_string.hpp"

#include <boost/json/parse.hpp>

#include <algorithm>
#include <iterator>
#include <utility>

namespace streamld {

namespace {

constexpr std::string_view white = " \t\r\n";

/// Between the tokens of valid JSON, no other byte is this low.
bool is_json_space(char c) noexcept {
    return static_cast<unsigned char>(c) <= ' ';
}

std::size_t skip_json_space(std::string_view text, std::size_t at) noexcept {
    while (at < text.size() && is_json_space(text[at]))
        ++at;
    return at;
}

/// One past the end of the value that begins at `at`.
std::size_t end_of_value(std::string_view text, std::size_t at) {
    int depth = 0;
    while (at < text.size()) {
        const char c = text[at];
        if (c == '"') {
            at = end_of_json_string(text, at);
        } else if (c == '{' || c == '[') {
            ++depth;
            ++at;
        } else if (c == '}' || c == ']') {
            if (depth == 0) return at; // A number or word that ends with the object.
            --depth;
            ++at;
        } else if (depth == 0 && (c == ',' || is_json_space(c))) {
            return at;
        } else {
            ++at;
            continue;
        }
        if (depth == 0) return at;
    }
    return at;
}

/// Calls visit(name, value) for each member of an object, and for each element of an array with its
/// index as the name. Other values have no children.
template <class Visit>
void for_each_child(std::string_view text, Visit visit) {
    const bool is_object = text.starts_with('{');
    if (!is_object && !text.starts_with('[')) return;
    const auto skip = [text](std::size_t from) { return skip_json_space(text, from); };
    std::optional<std::string> decoded;
    for (std::size_t at = skip(1), index = 0; text[at] != '}' && text[at] != ']'; ++index) {
        std::optional<std::string_view> name; // Empty if it has a lone surrogate.
        if (is_object) {
            const auto name_end = end_of_json_string(text, at);
            const auto literal = text.substr(at, name_end - at);
            if (std::ranges::find(literal, '\\') == literal.end())
                name = literal.substr(1, literal.size() - 2);
            else
                name = decoded = string_value(literal);
            at = skip(skip(name_end) + 1);
        } else {
            name = decoded = std::to_string(index);
        }
        const auto end = end_of_value(text, at);
        if (name) visit(*name, text.substr(at, end - at));
        at = skip(end);
        if (text[at] == ',') at = skip(at + 1);
    }
}

/// Removes the first level from a pointer that is not empty, and returns its name.
std::string take_pointer_level(std::string_view& pointer) {
    std::string name;
    std::size_t at = 1;
    for (; at < pointer.size() && pointer[at] != '/'; ++at) {
        if (pointer[at] == '~' && at + 1 < pointer.size())
            name += pointer[++at] == '1' ? '/' : '~';
        else
            name += pointer[at];
    }
    pointer.remove_prefix(at);
    return name;
}

/// True for a string without escapes and for a non-negative integer without an exponent. Two such
/// texts have the same value only if they are identical.
bool is_plain_scalar(std::string_view text) {
    if (text.starts_with('"')) return text.find('\\') == std::string_view::npos;
    return std::ranges::all_of(text, [](char c) { return c >= '0' && c <= '9'; });
}

/// Rewrites a number as its significant digits and an exponent. Decodes a string.
std::optional<std::string> normalized_scalar(std::string_view text) {
    if (const auto decoded = string_value(text)) return '"' + *decoded;
    if (text.substr(0, 1).find_first_of("-0123456789") != 0) return std::nullopt;
    std::int64_t exponent = 0;
    if (const auto at = text.find_first_of("eE"); at != std::string_view::npos) {
        const auto written = parse_integer<int>(text.substr(at + (text[at + 1] == '+' ? 2 : 1)));
        if (!written) return std::nullopt;
        exponent = *written;
        text = text.substr(0, at);
    }
    std::string digits(text);
    const auto point = std::min(digits.find('.'), digits.size());
    digits.erase(point, 1);
    const auto first = digits.find_first_not_of("-0");
    if (first == std::string::npos) return "0";
    const auto end = digits.find_last_not_of('0') + 1;
    exponent += static_cast<std::int64_t>(point) - static_cast<std::int64_t>(end);
    return (text.starts_with('-') ? "-" : "") + digits.substr(first, end - first) + 'e' +
           std::to_string(exponent);
}

} // namespace

bool is_json_pointer(std::string_view text) {
    for (auto at = text.find('~'); at != std::string_view::npos; at = text.find('~', at + 1))
        if (text.substr(at, 2) != "~0" && text.substr(at, 2) != "~1") return false;
    return text.empty() || text.starts_with('/');
}

std::string_view value_at_pointer(std::string_view text, std::string_view pointer) {
    text = trimmed(text, white);
    while (!pointer.empty()) {
        const std::string wanted = take_pointer_level(pointer);
        for_each_child(std::exchange(text, {}), [&](std::string_view name, std::string_view value) {
            if (name == wanted) text = value;
        });
    }
    return text;
}

std::size_t pointer_set::add(std::string_view pointer) {
    std::size_t index = 0;
    while (!pointer.empty()) {
        std::string name = take_pointer_level(pointer);
        auto& children = nodes_[index].children;
        const auto known = std::ranges::find(children, name, &child::name);
        const bool is_new = known == children.end();
        index = is_new ? nodes_.size() : known->index;
        if (!is_new) continue;
        children.push_back({std::move(name), index});
        nodes_.emplace_back();
    }
    return index;
}

void pointer_set::find(std::string_view text) {
    nodes_.front().value = trimmed(text, white);
    for (const node& parent : nodes_) {
        if (parent.children.empty()) continue;
        for (const child& each : parent.children)
            nodes_[each.index].value = {};
        for_each_child(parent.value, [&](std::string_view name, std::string_view value) {
            for (const child& each : parent.children)
                if (each.name == name) nodes_[each.index].value = value;
        });
    }
}

bool are_equal_scalars(std::string_view left, std::string_view right) {
    if (left == right) return true;
    if (is_plain_scalar(left) && is_plain_scalar(right)) return false;
    const auto normalized = normalized_scalar(left);
    return normalized && normalized == normalized_scalar(right);
}

std::optional<std::string> string_value(std::string_view raw) {
    if (raw.size() < 2 || raw.front() != '"') return std::nullopt;
    if (raw.find('\\') == std::string_view::npos) return std::string{raw.substr(1, raw.size() - 2)};
    boost::system::error_code fault;
    const boost::json::value value = boost::json::parse(raw, fault);
    if (fault || !value.is_string()) return std::nullopt;
    return std::string{std::string_view{value.get_string()}};
}

std::optional<std::vector<json_member>> read_members(std::string_view text, std::size_t count_max) {
    std::vector<json_member> members;
    const auto skip = [text](std::size_t from) { return skip_json_space(text, from); };
    std::size_t at = skip(text.find('{') + 1);
    while (text[at] != '}' && members.size() < count_max) {
        const std::size_t name_end = end_of_json_string(text, at);
        std::optional<std::string> name = string_value(text.substr(at, name_end - at));
        if (!name) return std::nullopt;
        const std::size_t value = skip(skip(name_end) + 1); // Over the colon.
        const std::size_t value_end = end_of_value(text, value);
        members.emplace_back(std::move(*name), text.substr(value, value_end - value));
        at = skip(value_end);
        if (text[at] == ',') at = skip(at + 1);
    }
    if (has_duplicate(members)) return std::nullopt;
    return members;
}

bool has_duplicate(const std::vector<json_member>& members) {
    constexpr std::size_t few = 16; // Most objects: compared without an allocation.
    if (members.size() <= few) {
        for (auto one = members.begin(); one != members.end(); ++one)
            if (std::any_of(std::next(one), members.end(), [one](const json_member& other) {
                    return other.name == one->name;
                }))
                return true;
        return false;
    }
    std::vector<std::string_view> names;
    names.reserve(members.size());
    for (const json_member& one : members)
        names.push_back(one.name);
    std::sort(names.begin(), names.end());
    return std::adjacent_find(names.begin(), names.end()) != names.end();
}

std::vector<std::string_view> read_elements(std::string_view text, std::size_t count_max) {
    std::vector<std::string_view> elements;
    const auto skip = [text](std::size_t from) { return skip_json_space(text, from); };
    std::size_t at = skip(text.find('[') + 1);
    while (text[at] != ']' && elements.size() < count_max) {
        const std::size_t end = end_of_value(text, at);
        elements.push_back(text.substr(at, end - at));
        at = skip(end);
        if (text[at] == ',') at = skip(at + 1);
    }
    return elements;
}

std::string blank_below_depth(std::string_view text, int depth) {
    std::string shallow(text);
    int level = 0;
    for (std::size_t at = 0, end = 0; at < text.size(); at = end) {
        const char c = text[at];
        end = c == '"' ? end_of_json_string(text, at) : at + 1;
        if (c == ']' || c == '}') --level;
        if (level >= depth) std::fill_n(&shallow[at], end - at, ' ');
        if (c == '[' || c == '{') ++level;
    }
    return shallow;
}

} // namespace streamld
