#include "fuzz/second_parser.hpp"

#include <boost/json/monotonic_resource.hpp>
#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>

#include <string>

namespace streamld::fuzz {

namespace {

/// Surrogates become other characters, and runs of digits short. That changes no text's validity.
void fit_to_boost(std::string_view text, std::string& fitted) {
    constexpr int digits_max = 6;
    fitted.assign(text);
    char* out = fitted.data();
    int digits = 0;
    char last = 0;
    for (const char c : text) {
        digits = c >= '0' && c <= '9' ? digits + 1 : 0;
        if (digits <= digits_max) *out++ = last == 'u' && (c == 'd' || c == 'D') ? 'c' : c;
        last = c;
    }
    fitted.resize(static_cast<std::size_t>(out - fitted.data()));
}

} // namespace

bool is_json(std::string_view text, std::size_t depth_max) {
    // Under ASan an allocation costs more than the parsing.
    static std::string fitted;
    static unsigned char room[1 << 16];
    fit_to_boost(text, fitted);
    boost::json::monotonic_resource memory(room);
    boost::system::error_code fault;
    boost::json::parse(fitted, fault, &memory, {.max_depth = depth_max});
    return !fault;
}

std::optional<boost::json::value> value_of(std::string_view text) {
    boost::system::error_code fault;
    auto value = boost::json::parse(text, fault, {}, {.max_depth = 128});
    if (fault) return std::nullopt;
    return value;
}

bool spells(std::string_view text, const boost::json::value& value) {
    const auto read = value_of(text);
    // Boost makes a NaN of 0e999, and that equals nothing.
    return read && (*read == value || serialize(*read) == serialize(value));
}

} // namespace streamld::fuzz
