#include "hub/live/cursor.hpp"

#include <boost/test/unit_test.hpp>

using streamld::cursor;

namespace {

constexpr streamld::offset_t for_ever = streamld::store::offset_max;

/// Events 11 to 50 are compacted, and the head is 60.
streamld::store::stream_bounds compacted_bounds() {
    return {true, "e", 60, 50, false, 10};
}

} // namespace

BOOST_AUTO_TEST_SUITE(hub_cursor)

BOOST_AUTO_TEST_CASE(it_only_moves_forward) {
    cursor position{10, for_ever};

    position.advance(12);
    position.advance(11);

    BOOST_TEST(position.position() == 12);
}

BOOST_AUTO_TEST_CASE(an_overtaken_table_reader_neither_waits_nor_finishes_before_the_horizon) {
    cursor reader(30, 30, 30);
    reader.extend_to_horizon(compacted_bounds());
    BOOST_TEST(reader.complete_at() == 50);
    BOOST_TEST(reader.through() == 50);
}

BOOST_AUTO_TEST_SUITE_END()
