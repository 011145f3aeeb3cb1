#include "hub/cursor.hpp"

#include <boost/test/unit_test.hpp>

using streamld::cursor;

namespace {

constexpr streamld::offset_t for_ever = streamld::store::offset_max;

/// Events 11 to 50 are compacted, and the head is 60.
streamld::store::stream_bounds compacted_bounds(streamld::offset_t purged_through = 0) {
    return {true, "e", 60, 50, false, 10, purged_through};
}

} // namespace

BOOST_AUTO_TEST_SUITE(hub_cursor)

BOOST_AUTO_TEST_CASE(it_only_moves_forward) {
    cursor position{10, for_ever};

    position.advance(12);
    position.advance(11);

    BOOST_TEST(position.position() == 12);
}

BOOST_AUTO_TEST_CASE(only_a_table_reader_continues_through_a_compacted_range) {
    using streamld::store::verdict;
    BOOST_TEST((cursor(20, for_ever).judge("e", compacted_bounds()) == verdict::trimmed));
    for (const int through : {0, 20, 30, 55})
        BOOST_TEST(
            (cursor(20, for_ever, through).judge("e", compacted_bounds()) == verdict::resolvable)
        );
    BOOST_TEST((cursor(9, for_ever, 0).judge("e", compacted_bounds()) == verdict::trimmed));
}

BOOST_AUTO_TEST_CASE(a_purge_is_a_gap_only_after_the_position_and_the_first_phase) {
    BOOST_TEST(!cursor(20, for_ever, 30).has_compaction_gap(compacted_bounds(30)));
    BOOST_TEST(cursor(20, for_ever, 30).has_compaction_gap(compacted_bounds(31)));
    BOOST_TEST(!cursor(40, for_ever, 30).has_compaction_gap(compacted_bounds(40)));
    BOOST_TEST(cursor(40, for_ever, 30).has_compaction_gap(compacted_bounds(41)));
}

BOOST_AUTO_TEST_CASE(an_overtaken_table_reader_neither_waits_nor_finishes_before_the_horizon) {
    cursor reader(30, 30, 30);
    reader.extend_to_horizon(compacted_bounds());
    BOOST_TEST(reader.complete_at() == 50);
    BOOST_TEST(reader.through() == 50);
}

BOOST_AUTO_TEST_SUITE_END()
