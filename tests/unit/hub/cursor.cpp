#include "hub/cursor.hpp"

#include <boost/test/unit_test.hpp>

using streamld::cursor;
using streamld::step;
using streamld::tail_view;

namespace {

constexpr streamld::offset_t for_ever = streamld::store::offset_max;

tail_view tail_of(streamld::offset_t first, streamld::offset_t last) {
    tail_view view;
    view.is_placed = true;
    view.first = first;
    view.last = last;
    return view;
}

tail_view closing(tail_view view) {
    view.is_closing = true;
    return view;
}

tail_view ended(tail_view view) {
    view.is_ended = true;
    return view;
}

/// Events 11 to 50 are compacted, and the head is 60.
streamld::store::stream_bounds compacted_bounds(streamld::offset_t purged_through = 0) {
    return {true, "e", 60, 50, false, 10, purged_through};
}

} // namespace

BOOST_TEST_DONT_PRINT_LOG_VALUE(streamld::step)

BOOST_AUTO_TEST_SUITE(hub_cursor)

BOOST_AUTO_TEST_CASE(a_tail_that_knows_nothing_sends_the_cursor_to_the_store) {
    BOOST_TEST((cursor{0, for_ever}.next(tail_view{}) == step::read_page));
}

BOOST_AUTO_TEST_CASE(inside_the_tail_frames_are_sent) {
    // The first frame of the tail, and the last one.
    BOOST_TEST((cursor{10, for_ever}.next(tail_of(11, 20)) == step::send_frames));
    BOOST_TEST((cursor{19, for_ever}.next(tail_of(11, 20)) == step::send_frames));
}

BOOST_AUTO_TEST_CASE(one_before_the_tail_is_catch_up) {
    BOOST_TEST((cursor{9, for_ever}.next(tail_of(11, 20)) == step::read_page));
    // An empty tail that stands at 10.
    BOOST_TEST((cursor{9, for_ever}.next(tail_of(11, 10)) == step::read_page));
}

BOOST_AUTO_TEST_CASE(at_the_end_it_waits) {
    BOOST_TEST((cursor{20, for_ever}.next(tail_of(11, 20)) == step::wait_for_more));
    BOOST_TEST((cursor{10, for_ever}.next(tail_of(11, 10)) == step::wait_for_more));
}

BOOST_AUTO_TEST_CASE(ahead_of_what_the_tail_knows_it_waits_for_the_tail) {
    BOOST_TEST((cursor{25, for_ever}.next(tail_of(11, 20)) == step::wait_for_more));
}

BOOST_AUTO_TEST_CASE(a_range_finishes_at_its_end_only) {
    BOOST_TEST((cursor{15, 15}.next(tail_of(11, 20)) == step::finish));
    BOOST_TEST((cursor{14, 15}.next(tail_of(11, 20)) == step::send_frames));
    // The tail has not reached the end of the range yet.
    BOOST_TEST((cursor{20, 22}.next(tail_of(11, 20)) == step::wait_for_more));
}

BOOST_AUTO_TEST_CASE(a_closing_tail_gives_what_it_has_and_no_history) {
    BOOST_TEST((cursor{15, for_ever}.next(closing(tail_of(11, 20))) == step::send_frames));
    BOOST_TEST((cursor{20, for_ever}.next(closing(tail_of(11, 20))) == step::finish));
    BOOST_TEST((cursor{5, for_ever}.next(closing(tail_of(11, 20))) == step::finish));
}

BOOST_AUTO_TEST_CASE(a_closed_stream_ends_behind_its_last_event) {
    BOOST_TEST((cursor{5, for_ever}.next(ended(tail_of(11, 20))) == step::read_page));
    BOOST_TEST((cursor{19, for_ever}.next(ended(tail_of(11, 20))) == step::send_frames));
    BOOST_TEST((cursor{20, for_ever}.next(ended(tail_of(11, 20))) == step::end));
    BOOST_TEST((cursor{20, for_ever}.next(closing(ended(tail_of(11, 20)))) == step::end));
    // Who asked for a range has it.
    BOOST_TEST((cursor{20, 20}.next(ended(tail_of(11, 20))) == step::finish));
}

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
    BOOST_TEST((reader.next(tail_of(31, 30)) == step::read_page));
    reader.advance(50);
    BOOST_TEST((reader.next(tail_of(31, 30)) == step::finish));
}

BOOST_AUTO_TEST_SUITE_END()
