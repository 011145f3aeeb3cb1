// The verdict for each kind of reader, on every stream with three events. A row starts with the
// floor, the horizon and purged_through. A group has one cell for each position from 0 to 4, and a
// table reader has one group for each latest_through from 0 to 3.
//
//   .  complete        t  continues: trimmed      c  compacted      C  trimmed and compacted
//   G  gap: trimmed    A  gap: ahead              r  rows lost      R  trimmed and rows lost

#include "store/common/read_verdict.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

namespace {

using streamld::store::offset_t;
using streamld::store::reader_kind;
using streamld::store::reader_state;
using streamld::store::stream_bounds;
using streamld::store::verdict;

char verdict_cell(const reader_state& reader, const stream_bounds& bounds) {
    using streamld::store::omission;
    const auto [gap, omitted] = judge_read(reader, bounds);
    if (gap != verdict::resolvable) return gap == verdict::ahead ? 'A' : 'G';
    const bool is_trimmed = omitted.has(omission::trimmed);
    if (omitted.has(omission::compacted)) return is_trimmed ? 'C' : 'c';
    if (omitted.has(omission::rows_lost)) return is_trimmed ? 'R' : 'r';
    return is_trimmed ? 't' : '.';
}

std::string verdict_row(reader_state reader, const stream_bounds& bounds) {
    std::string row;
    for (const offset_t number : {bounds.floor(), bounds.horizon, bounds.purged_through})
        row += std::to_string(number) + ' ';
    for (; reader.latest_through <= (reader.kind != reader_kind::log ? 3 : 0);
         ++reader.latest_through) {
        row += ' ';
        for (reader.position = 0; reader.position <= 4; ++reader.position)
            row += verdict_cell(reader, bounds);
    }
    return row + '\n';
}

std::string verdict_table(const reader_state& reader) {
    std::string table = "\n";
    for (offset_t horizon = 0; horizon <= 3; ++horizon)
        for (offset_t floor = 0; floor <= horizon; ++floor)
            for (offset_t purged = 0; purged <= (reader.kind != reader_kind::log ? horizon : 0);
                 ++purged)
                table += verdict_row(reader, {true, "e", 3, horizon, false, floor, purged});
    return table;
}

} // namespace

BOOST_AUTO_TEST_SUITE(hub_read_verdicts)

BOOST_AUTO_TEST_CASE(the_verdicts_for_a_subscriber) {
    const std::string expected = R"(
0 0 0  ....A
0 1 0  G...A
1 1 0  G...A
0 2 0  GG..A
1 2 0  GG..A
2 2 0  GG..A
0 3 0  GGG.A
1 3 0  GGG.A
2 3 0  GGG.A
3 3 0  GGG.A
)";
    BOOST_TEST(verdict_table({reader_kind::log}) == expected);
}

BOOST_AUTO_TEST_CASE(the_verdicts_for_a_plain_page) {
    const std::string expected = R"(
0 0 0  .....
0 1 0  c....
1 1 0  t....
0 2 0  cc...
1 2 0  Cc...
2 2 0  tt...
0 3 0  ccc..
1 3 0  Ccc..
2 3 0  CCc..
3 3 0  ttt..
)";
    BOOST_TEST(verdict_table({reader_kind::log, true}) == expected);
}

BOOST_AUTO_TEST_CASE(the_verdicts_for_a_subscriber_of_a_table) {
    const std::string expected = R"(
0 0 0  ....A ....A ....A ....A
0 1 0  ....A ....A ....A ....A
0 1 1  G...A ....A ....A ....A
1 1 0  G...A G...A G...A G...A
1 1 1  G...A G...A G...A G...A
0 2 0  ....A ....A ....A ....A
0 2 1  G...A ....A ....A ....A
0 2 2  GG..A GG..A ....A ....A
1 2 0  G...A G...A G...A G...A
1 2 1  G...A G...A G...A G...A
1 2 2  GG..A GG..A G...A G...A
2 2 0  GG..A GG..A GG..A GG..A
2 2 1  GG..A GG..A GG..A GG..A
2 2 2  GG..A GG..A GG..A GG..A
0 3 0  ....A ....A ....A ....A
0 3 1  G...A ....A ....A ....A
0 3 2  GG..A GG..A ....A ....A
0 3 3  GGG.A GGG.A GGG.A ....A
1 3 0  G...A G...A G...A G...A
1 3 1  G...A G...A G...A G...A
1 3 2  GG..A GG..A G...A G...A
1 3 3  GGG.A GGG.A GGG.A G...A
2 3 0  GG..A GG..A GG..A GG..A
2 3 1  GG..A GG..A GG..A GG..A
2 3 2  GG..A GG..A GG..A GG..A
2 3 3  GGG.A GGG.A GGG.A GG..A
3 3 0  GGG.A GGG.A GGG.A GGG.A
3 3 1  GGG.A GGG.A GGG.A GGG.A
3 3 2  GGG.A GGG.A GGG.A GGG.A
3 3 3  GGG.A GGG.A GGG.A GGG.A
)";
    BOOST_TEST(verdict_table({reader_kind::table}) == expected);
}

BOOST_AUTO_TEST_CASE(the_verdicts_for_a_plain_page_of_a_table) {
    const std::string expected = R"(
0 0 0  ..... ..... ..... .....
0 1 0  ..... ..... ..... .....
0 1 1  G.... ..... ..... .....
1 1 0  t.... r.... r.... r....
1 1 1  t.... r.... r.... r....
0 2 0  ..... ..... ..... .....
0 2 1  G.... ..... ..... .....
0 2 2  GG... GG... ..... .....
1 2 0  G.... r.... r.... r....
1 2 1  G.... r.... r.... r....
1 2 2  GG... GG... r.... r....
2 2 0  tt... Rt... rr... rr...
2 2 1  tt... Rt... rr... rr...
2 2 2  tt... Rt... rr... rr...
0 3 0  ..... ..... ..... .....
0 3 1  G.... ..... ..... .....
0 3 2  GG... GG... ..... .....
0 3 3  GGG.. GGG.. GGG.. .....
1 3 0  G.... r.... r.... r....
1 3 1  G.... r.... r.... r....
1 3 2  GG... GG... r.... r....
1 3 3  GGG.. GGG.. GGG.. r....
2 3 0  GG... GG... rr... rr...
2 3 1  GG... GG... rr... rr...
2 3 2  GG... GG... rr... rr...
2 3 3  GGG.. GGG.. GGG.. rr...
3 3 0  ttt.. Rtt.. RRt.. rrr..
3 3 1  ttt.. Rtt.. RRt.. rrr..
3 3 2  ttt.. Rtt.. RRt.. rrr..
3 3 3  ttt.. Rtt.. RRt.. rrr..
)";
    BOOST_TEST(verdict_table({reader_kind::table, true}) == expected);
}

BOOST_AUTO_TEST_CASE(the_verdicts_for_a_subscriber_of_a_table_that_had_lost_rows) {
    const std::string expected = R"(
0 0 0  ....A ....A ....A ....A
0 1 0  ....A ....A ....A ....A
0 1 1  G...A ....A ....A ....A
1 1 0  G...A r...A r...A r...A
1 1 1  G...A r...A r...A r...A
0 2 0  ....A ....A ....A ....A
0 2 1  G...A ....A ....A ....A
0 2 2  GG..A GG..A ....A ....A
1 2 0  G...A r...A r...A r...A
1 2 1  G...A r...A r...A r...A
1 2 2  GG..A GG..A r...A r...A
2 2 0  GG..A GG..A rr..A rr..A
2 2 1  GG..A GG..A rr..A rr..A
2 2 2  GG..A GG..A rr..A rr..A
0 3 0  ....A ....A ....A ....A
0 3 1  G...A ....A ....A ....A
0 3 2  GG..A GG..A ....A ....A
0 3 3  GGG.A GGG.A GGG.A ....A
1 3 0  G...A r...A r...A r...A
1 3 1  G...A r...A r...A r...A
1 3 2  GG..A GG..A r...A r...A
1 3 3  GGG.A GGG.A GGG.A r...A
2 3 0  GG..A GG..A rr..A rr..A
2 3 1  GG..A GG..A rr..A rr..A
2 3 2  GG..A GG..A rr..A rr..A
2 3 3  GGG.A GGG.A GGG.A rr..A
3 3 0  GGG.A GGG.A GGG.A rrr.A
3 3 1  GGG.A GGG.A GGG.A rrr.A
3 3 2  GGG.A GGG.A GGG.A rrr.A
3 3 3  GGG.A GGG.A GGG.A rrr.A
)";
    BOOST_TEST(verdict_table({reader_kind::partial_table}) == expected);
}

BOOST_AUTO_TEST_CASE(another_epoch_is_a_gap_for_every_reader) {
    for (const auto kind : {reader_kind::log, reader_kind::table, reader_kind::partial_table})
        for (const bool may_skip : {false, true}) {
            const reader_state reader{.kind = kind, .may_skip = may_skip, .epoch = "old"};
            BOOST_TEST((judge_read(reader, {true, "e", 3, 2}).gap == verdict::foreign));
        }
}

BOOST_AUTO_TEST_CASE(a_deleted_table_that_is_restored_is_a_gap_but_a_new_one_is_not) {
    const reader_state reader{.kind = reader_kind::table, .position = 3, .deleted_head = 3};
    BOOST_TEST((judge_read(reader, {true, "e", 3, 0}).gap == verdict::foreign));
    BOOST_TEST(!judge_read(reader, {true, "e", 4, 3}).has_gap());
}

BOOST_AUTO_TEST_SUITE_END()
