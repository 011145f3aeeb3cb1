#include "schemas/checker/json_parser.hpp"

#include "store/common/json_text.hpp"
#include "store/event.hpp"

#include <boost/json/basic_parser_impl.hpp>
#include <boost/json/value_stack.hpp>

#include <array>
#include <charconv>
#include <cmath>
#include <stdexcept>

namespace streamld::schemas {

namespace {

template <class Number>
bool parse_number(std::string_view text, Number& number) {
    return std::from_chars(text.data(), text.data() + text.size(), number).ec == std::errc();
}

/// Rewrites a number between 2^53 and 2^64 in magnitude without its point and exponent. Returns an
/// empty string if it has a fraction.
std::string integer_digits(std::string_view literal, double rounded) {
    std::string digits;
    for (const char c : literal.substr(0, literal.find_first_of("eE")))
        if (c >= '0' && c <= '9' && (c != '0' || !digits.empty())) digits += c;
    std::size_t length = 16;
    for (double bound = 1e16; std::abs(rounded) >= bound; bound *= 10)
        ++length;
    // 9999999999999999.0 has been rounded up to a power of ten.
    if (digits.starts_with('9') && std::to_string(std::abs(rounded)).starts_with('1')) --length;
    if (digits.find_first_not_of('0', length) != std::string::npos) return {};
    digits.resize(length, '0');
    return rounded < 0 ? '-' + digits : digits;
}

/// The handler of Boost's parser. It converts fractions and exponents itself, because Boost 1.81
/// does not round them correctly.
class value_builder {
public:
    using error = boost::system::error_code;
    using text = boost::json::string_view;

    static constexpr std::size_t max_object_size = boost::json::object::max_size();
    static constexpr std::size_t max_array_size = boost::json::array::max_size();
    static constexpr std::size_t max_key_size = boost::json::string::max_size();
    static constexpr std::size_t max_string_size = boost::json::string::max_size();

    explicit value_builder(boost::json::storage_ptr memory) { stack_.reset(std::move(memory)); }

    boost::json::value release() { return stack_.release(); }

    // clang-format off
    static bool on_document_begin(error&) { return true; }
    static bool on_document_end(error&) { return true; }
    static bool on_object_begin(error&) { return true; }
    static bool on_array_begin(error&) { return true; }
    static bool on_comment_part(text, error&) { return true; }
    static bool on_comment(text, error&) { return true; }
    static bool on_number_part(text, error&) { return true; } // The input has only one part.
    bool on_object_end(std::size_t size, error&) { stack_.push_object(size); return true; }
    bool on_array_end(std::size_t size, error&) { stack_.push_array(size); return true; }
    bool on_key_part(text part, std::size_t, error&) { stack_.push_chars(part); return true; }
    bool on_key(text part, std::size_t, error&) { stack_.push_key(part); return true; }
    bool on_string_part(text part, std::size_t, error&) { stack_.push_chars(part); return true; }
    bool on_string(text part, std::size_t, error&) { stack_.push_string(part); return true; }
    bool on_int64(std::int64_t number, text, error&) { stack_.push_int64(number); return true; }
    bool on_uint64(std::uint64_t number, text, error&) { stack_.push_uint64(number); return true; }
    bool on_bool(bool value, error&) { stack_.push_bool(value); return true; }
    bool on_null(error&) { stack_.push_null(); return true; }

    // clang-format on

    bool on_double(double number, text literal, error&) {
        parse_number(literal, number); // On overflow or underflow, Boost's result remains.
        const bool is_large = std::abs(number) >= 0x1p53;
        const auto digits =
            is_large && std::abs(number) <= 0x1p64 ? integer_digits(literal, number) : "";
        if (!is_large && number == std::trunc(number))
            stack_.push_int64(static_cast<std::int64_t>(number));
        else if (std::int64_t integer = 0; parse_number(digits, integer))
            stack_.push_int64(integer);
        else if (std::uint64_t natural = 0; parse_number(digits, natural))
            stack_.push_uint64(natural);
        else
            stack_.push_double(number);
        return true;
    }

private:
    alignas(boost::json::value) std::array<unsigned char, 2048> buffer_{};
    boost::json::value_stack stack_{{}, buffer_.data(), buffer_.size()};
};

} // namespace

boost::json::value parse_json(std::string_view text, boost::json::storage_ptr memory) {
    boost::json::parse_options options;
    options.max_depth = store::json_depth_max;
    boost::json::basic_parser<value_builder> parser(options, std::move(memory));
    boost::system::error_code failed;
    const auto used = parser.write_some(false, text.data(), text.size(), failed);
    if (!failed && used == text.size()) return parser.handler().release();
    const auto check = store::check_json(text, store::json_depth_max);
    const std::string reason =
        check ? failed.message() : check.fault + (" at byte " + std::to_string(check.at));
    throw std::invalid_argument("cannot be read as JSON: " + reason);
}

} // namespace streamld::schemas
