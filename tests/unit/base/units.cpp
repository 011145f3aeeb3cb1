#include "base/units.hpp"

#include <boost/test/unit_test.hpp>

#include <initializer_list>
#include <utility>

namespace {

using unit_examples = std::initializer_list<std::pair<const char*, std::int64_t>>;

} // namespace

BOOST_AUTO_TEST_SUITE(base_units)

BOOST_AUTO_TEST_CASE(sizes_are_parsed_exactly) {
    const unit_examples examples{
        {"0", 0},
        {"4096", 4096},
        {"16B", 16},
        {"2MB", 2'000'000},
        {" 2 mb ", 2'000'000},
        {"2MiB", 2'097'152},
        {"2M", 2'097'152},
        {"512k", 524'288},
        {"1.5GB", 1'500'000'000},
        {".5KB", 500},
        {"1.001KB", 1001},
        {"1.1KiB", 1126},
        {"0.99999999999999999999999TB", 999'999'999'999},
        {"9007199254740991", 9'007'199'254'740'991}};

    for (const auto& [text, bytes] : examples)
        BOOST_TEST(streamld::parse_size(text).value_or(-1) == bytes, text);
}

BOOST_AUTO_TEST_CASE(invalid_and_overflowing_sizes_are_rejected) {
    for (const char* const text : {"", "MB", "-1", "+1", "1.5", "1.5B", "1.MB", "1,5MB", "1e3"})
        BOOST_TEST(!streamld::parse_size(text), text);
    for (const char* const text : {"1 000", "1MB2KB", "2M B", "8388608TiB", "18446744073709551617"})
        BOOST_TEST(!streamld::parse_size(text), text);
}

BOOST_AUTO_TEST_CASE(durations_are_parsed_exactly) {
    const unit_examples examples{
        {"0s", 0},
        {"500ms", 500},
        {"90s", 90'000},
        {"1.5h", 5'400'000},
        {"1h30m", 5'400'000},
        {"1 hour 30 min", 5'400'000},
        {"1m1ms", 60'001},
        {"0.001s", 1},
        {"7D", 604'800'000},
        {"1w", 604'800'000},
        {"9007199254740991s", 9'007'199'254'740'991'000}};

    for (const auto& [text, count] : examples)
        BOOST_TEST((streamld::parse_duration(text) == std::chrono::milliseconds{count}), text);
}

BOOST_AUTO_TEST_CASE(invalid_ambiguous_and_overflowing_durations_are_rejected) {
    for (const char* const text : {"", "0", "15", "s", "-1s", "6M", "1y", "1h30", "30m1h", "1h1h"})
        BOOST_TEST(!streamld::parse_duration(text), text);
    for (const char* const text : {"0.5ms", "1:30", "1h.5m", "106751991168d", "106751991167d8h"})
        BOOST_TEST(!streamld::parse_duration(text), text);
}

BOOST_AUTO_TEST_CASE(formatted_values_use_the_largest_exact_unit) {
    const unit_examples sizes{{"0B", 0}, {"1025B", 1025}, {"1MiB", 1 << 20}, {"1500KB", 1'500'000}};
    const unit_examples durations{
        {"0s", 0}, {"1500ms", 1500}, {"90s", 90'000}, {"7d", 604'800'000}};

    for (const auto& [text, bytes] : sizes)
        BOOST_TEST(streamld::format_size(bytes) == text);
    for (const auto& [text, count] : durations)
        BOOST_TEST(streamld::format_duration(std::chrono::milliseconds{count}) == text);
}

BOOST_AUTO_TEST_SUITE_END()
