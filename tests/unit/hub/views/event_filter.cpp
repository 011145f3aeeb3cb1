#include "hub/views/event_filter.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <string_view>

BOOST_AUTO_TEST_SUITE(hub_views_event_filter)

namespace {

struct filtered_table {
    streamld::row_numbers rows{std::size_t{8} << 20};
    streamld::view_options view{.conditions = {{"", "1"}}, .sends_removals = true};
    streamld::event_filter filter;

    /// Each digit is the payload of one event. Returns + for each match and - for each removal.
    std::string update(std::string_view key, std::string_view digits) {
        std::string sent;
        for (const char& digit : digits) {
            const streamld::store::event_view events[] = {{.payload = {&digit, 1}, .key = key}};
            streamld::filter_batch batch({rows, "s"}, events);
            if (const auto event = filter.apply(view, batch, 0))
                sent += event->content_type == streamld::store::tombstone_content_type ? '-' : '+';
        }
        return sent;
    }

    void add_rows(std::string_view stream, std::size_t count, const std::string& prefix = {}) {
        for (std::size_t n = 0; n < count; ++n)
            static_cast<void>(rows.find_or_add(stream, stream, prefix + std::to_string(n)));
    }
};

} // namespace

BOOST_FIXTURE_TEST_CASE(a_row_is_removed_once_each_time_it_stops_matching, filtered_table) {
    BOOST_TEST(update("k", "00100") == "-+-");
}

BOOST_FIXTURE_TEST_CASE(a_row_that_reuses_a_number_is_still_removed, filtered_table) {
    BOOST_TEST(update("first", "0") == "-");
    add_rows("s", streamld::row_numbers::rows_max - 1);
    BOOST_TEST(update("second", "00") == "-");
    BOOST_TEST(update("first", "00") == "-");
}

BOOST_FIXTURE_TEST_CASE(other_streams_displace_rows_only_at_the_memory_limit, filtered_table) {
    BOOST_TEST(update("k", "0") == "-");
    add_rows("short keys", streamld::row_numbers::rows_max + 1);
    BOOST_TEST(update("k", "0").empty());
    add_rows("long keys", 20'000, std::string(500, 'x'));
    BOOST_TEST(update("k", "0") == "-");
}

BOOST_AUTO_TEST_SUITE_END()
