#include "config/setting.hpp"

#include "api/http/parameters.hpp"
#include "base/ascii.hpp"

namespace streamld::app {

using std::chrono::milliseconds;

std::string number_range(bounds<std::size_t> within) {
    return "from " + std::to_string(within.least) + " to " + std::to_string(within.most);
}

std::string size_range(bounds<std::size_t> within) {
    return "from " + format_size(static_cast<std::int64_t>(within.least)) + " to " +
           format_size(static_cast<std::int64_t>(within.most));
}

std::string duration_range(bounds<milliseconds> within) {
    return "from " + format_duration(within.least) + " to " + format_duration(within.most);
}

std::string read_number(const std::string& text, bounds<std::size_t> within, std::size_t& to) {
    const auto value = api::parse_offset(text);
    if (!value || static_cast<std::size_t>(*value) < within.least ||
        static_cast<std::size_t>(*value) > within.most)
        return "must be a number " + number_range(within) + ", not '" + text + "'";
    to = static_cast<std::size_t>(*value);
    return {};
}

std::string read_size(const std::string& text, bounds<std::size_t> within, std::size_t& to) {
    const auto bytes = parse_size(text);
    if (!bytes || std::cmp_less(*bytes, within.least) || std::cmp_greater(*bytes, within.most))
        return size_error(text, size_range(within));
    to = static_cast<std::size_t>(*bytes);
    return {};
}

std::string read_duration(const std::string& text, bounds<milliseconds> within, milliseconds& to) {
    const auto value = parse_duration(text);
    if (!value || *value < within.least || *value > within.most)
        return duration_error(text, duration_range(within));
    to = *value;
    return {};
}

std::string read_on_or_off(const std::string& text, bool& to) {
    if (text != "on" && text != "off") return "must be on or off, not '" + text + "'";
    to = text == "on";
    return {};
}

std::string read_flag(const std::string& text, bool& to) {
    const std::string word = lower_case(text);
    if (word == "true" || word == "yes" || word == "1") return read_on_or_off("on", to);
    if (word == "false" || word == "no" || word == "0") return read_on_or_off("off", to);
    return read_on_or_off(word, to);
}

} // namespace streamld::app
