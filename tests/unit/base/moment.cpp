#include "base/moment.hpp"

#include <boost/json/parse.hpp>
#include <boost/json/serialize.hpp>
#include <boost/test/unit_test.hpp>

#include <cstdlib>
#include <filesystem>
#include <fstream>

using streamld::parse_moment;

namespace {

constexpr std::int64_t now = 1'769'857'200'250; // 2026-01-31T11:00:00.250Z

std::int64_t moment_of(std::string_view text) {
    return parse_moment(text, now).value_or(-1);
}

} // namespace

BOOST_AUTO_TEST_SUITE(base_moment)

// The chart and the buckets get the same table in integration/reading/times.test.mjs.
BOOST_AUTO_TEST_CASE(each_time_of_the_shared_table_has_its_meaning) {
    const char* const fixtures = std::getenv("STREAMLD_TEST_FIXTURES");
    BOOST_REQUIRE(fixtures != nullptr);
    std::ifstream file(std::filesystem::path(fixtures) / "times.json");
    const auto table = boost::json::parse(std::string(std::istreambuf_iterator<char>(file), {}));
    for (const auto& row : table.as_array()) {
        const auto& value = row.at("value");
        const auto text = value.is_string() ? std::string(value.get_string()) : serialize(value);
        const auto time_ms = streamld::parse_time(text);
        const boost::json::value found = time_ms ? boost::json::value(*time_ms) : nullptr;
        BOOST_TEST(found == row.at("ms"), text << " gives " << found);
    }
}

BOOST_AUTO_TEST_CASE(a_parameter_with_15_digits_stays_in_the_far_future) {
    BOOST_TEST(moment_of("999999999999999") == 999'999'999'999'999);
}

BOOST_AUTO_TEST_CASE(one_instant_in_the_ways_that_people_write_it) {
    for (const char* const text :
         {"2026-01-31T11:00:00.250Z",
          "2026-01-31t11:00:00.25z",
          "2026-01-31T11:00:00,2509999Z",
          "2026-01-31 11:00:00.250",
          "2026-01-31T12:00:00.250+01:00",
          "2026-01-31T12:00:00.250 01:00",
          "2026-01-31T12:00:00.250+0100",
          "2026-01-30T22:30:00.250-12:30",
          "2026-01-31 11:00:00.250 UTC",
          "20260131T110000.250Z",
          "1769857200.25",
          "1769857200250",
          "1769857200250000",
          "1769857200250000000",
          "-0s"})
        BOOST_TEST(moment_of(text) == now, text);
}

BOOST_AUTO_TEST_CASE(parts_may_be_left_out) {
    BOOST_TEST(moment_of("2026-01-31T11:00") == now - 250);
    BOOST_TEST(moment_of("2026-01-31T12:00+01") == now - 250);
    BOOST_TEST(moment_of("1769857200") == now - 250);
    BOOST_TEST(moment_of("20260131") == now - 250 - 11 * 3'600'000);
    BOOST_TEST(moment_of("2026-01-31") == now - 250 - 11 * 3'600'000);
}

BOOST_AUTO_TEST_CASE(ages_count_back_from_now) {
    BOOST_TEST(moment_of("-90s") == now - 90'000);
    BOOST_TEST(moment_of("-15m") == now - 900'000);
    BOOST_TEST(moment_of("15m") == now - 900'000);
    BOOST_TEST(moment_of("-2h") == now - 7'200'000);
    BOOST_TEST(moment_of("-1.5h") == now - 5'400'000);
    BOOST_TEST(moment_of("1h30m") == now - 5'400'000);
    BOOST_TEST(moment_of("-1d") == now - 86'400'000);
    BOOST_TEST(moment_of("-1w") == now - 604'800'000);
}

BOOST_AUTO_TEST_CASE(long_ago_is_the_beginning) {
    for (const char* const text :
         {"0001-01-01T00:00:00Z", "1969-12-31", "-9223372036854775807w", "0"})
        BOOST_TEST(moment_of(text) == 0, text);
}

BOOST_AUTO_TEST_CASE(all_else_is_refused) {
    for (const char* const text :
         {"",
          "-",
          "-m",
          "-15",
          "-15x",
          "-1M",
          "--15m",
          "-1h30",
          "yesterday",
          "2026",
          "2026-1-31",
          "2026-02-30",
          "2026-13-01",
          "2026-01-31T",
          "2026-01-31T24:00",
          "2026-01-31T11",
          "2026-01-31T11:00:00.Z",
          "2026-01-31T11:00Zulu",
          "2026-01-31T11:00+1",
          "2026-01-31T11:00+24:00",
          "99999999999999999"})
        BOOST_TEST(moment_of(text) == -1, text);
}

BOOST_AUTO_TEST_SUITE_END()
