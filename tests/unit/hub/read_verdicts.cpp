// The verdict for each kind of reader, on every stream with three events. A row starts with the
// floor, the horizon and purged_through. A group has one cell for each position from 0 to 4, and a
// table reader has one group for each latest_through from 0 to 3.
//
//   .  the read continues     G  gap: trimmed     A  gap: ahead

#include "hub/cursor.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

namespace {

using streamld::store::offset_t;
using streamld::store::stream_bounds;
using streamld::store::verdict;

struct recorded_reader {
    bool is_table = false;
    bool may_skip = false;
    offset_t position = 0;
    offset_t latest_through = 0;
};

char verdict_cell(const recorded_reader& reader, const stream_bounds& bounds) {
    const auto latest = reader.is_table ? std::optional(reader.latest_through) : std::nullopt;
    const streamld::cursor place(reader.position, streamld::store::offset_max, latest);
    if (reader.may_skip) return place.has_compaction_gap(bounds) ? 'G' : '.';
    const verdict gap = place.judge({}, bounds);
    if (gap == verdict::resolvable) return '.';
    return gap == verdict::ahead ? 'A' : 'G';
}

std::string verdict_row(recorded_reader reader, const stream_bounds& bounds) {
    std::string row;
    for (const offset_t number : {bounds.floor(), bounds.horizon, bounds.purged_through})
        row += std::to_string(number) + ' ';
    for (; reader.latest_through <= (reader.is_table ? 3 : 0); ++reader.latest_through) {
        row += ' ';
        for (reader.position = 0; reader.position <= 4; ++reader.position)
            row += verdict_cell(reader, bounds);
    }
    return row + '\n';
}

std::string verdict_table(const recorded_reader& reader) {
    std::string table = "\n";
    for (offset_t horizon = 0; horizon <= 3; ++horizon)
        for (offset_t floor = 0; floor <= horizon; ++floor)
            for (offset_t purged = 0; purged <= (reader.is_table ? horizon : 0); ++purged)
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
    BOOST_TEST(verdict_table({false, false}) == expected);
}

BOOST_AUTO_TEST_CASE(the_verdicts_for_a_plain_page) {
    const std::string expected = R"(
0 0 0  .....
0 1 0  .....
1 1 0  .....
0 2 0  .....
1 2 0  .....
2 2 0  .....
0 3 0  .....
1 3 0  .....
2 3 0  .....
3 3 0  .....
)";
    BOOST_TEST(verdict_table({false, true}) == expected);
}

BOOST_AUTO_TEST_CASE(the_verdicts_for_a_subscriber_of_a_table) {
    const std::string expected = R"(
0 0 0  ....A ....A ....A ....A
0 1 0  ....A ....A ....A ....A
0 1 1  G...A ....A ....A ....A
1 1 0  G...A G...A ....A ....A
1 1 1  G...A G...A ....A ....A
0 2 0  ....A ....A ....A ....A
0 2 1  G...A ....A ....A ....A
0 2 2  GG..A GG..A ....A ....A
1 2 0  G...A G...A ....A ....A
1 2 1  G...A G...A ....A ....A
1 2 2  GG..A GG..A ....A ....A
2 2 0  GG..A GG..A GG..A ....A
2 2 1  GG..A GG..A GG..A ....A
2 2 2  GG..A GG..A GG..A ....A
0 3 0  ....A ....A ....A ....A
0 3 1  G...A ....A ....A ....A
0 3 2  GG..A GG..A ....A ....A
0 3 3  GGG.A GGG.A GGG.A ....A
1 3 0  G...A G...A ....A ....A
1 3 1  G...A G...A ....A ....A
1 3 2  GG..A GG..A ....A ....A
1 3 3  GGG.A GGG.A GGG.A ....A
2 3 0  GG..A GG..A GG..A ....A
2 3 1  GG..A GG..A GG..A ....A
2 3 2  GG..A GG..A GG..A ....A
2 3 3  GGG.A GGG.A GGG.A ....A
3 3 0  GGG.A GGG.A GGG.A GGG.A
3 3 1  GGG.A GGG.A GGG.A GGG.A
3 3 2  GGG.A GGG.A GGG.A GGG.A
3 3 3  GGG.A GGG.A GGG.A GGG.A
)";
    BOOST_TEST(verdict_table({true, false}) == expected);
}

BOOST_AUTO_TEST_CASE(the_verdicts_for_a_plain_page_of_a_table) {
    const std::string expected = R"(
0 0 0  ..... ..... ..... .....
0 1 0  ..... ..... ..... .....
0 1 1  G.... ..... ..... .....
1 1 0  ..... ..... ..... .....
1 1 1  ..... ..... ..... .....
0 2 0  ..... ..... ..... .....
0 2 1  G.... ..... ..... .....
0 2 2  GG... GG... ..... .....
1 2 0  G.... G.... ..... .....
1 2 1  G.... G.... ..... .....
1 2 2  GG... GG... ..... .....
2 2 0  ..... ..... ..... .....
2 2 1  ..... ..... ..... .....
2 2 2  ..... ..... ..... .....
0 3 0  ..... ..... ..... .....
0 3 1  G.... ..... ..... .....
0 3 2  GG... GG... ..... .....
0 3 3  GGG.. GGG.. GGG.. .....
1 3 0  G.... G.... ..... .....
1 3 1  G.... G.... ..... .....
1 3 2  GG... GG... ..... .....
1 3 3  GGG.. GGG.. GGG.. .....
2 3 0  GG... GG... GG... .....
2 3 1  GG... GG... GG... .....
2 3 2  GG... GG... GG... .....
2 3 3  GGG.. GGG.. GGG.. .....
3 3 0  ..... ..... ..... .....
3 3 1  ..... ..... ..... .....
3 3 2  ..... ..... ..... .....
3 3 3  ..... ..... ..... .....
)";
    BOOST_TEST(verdict_table({true, true}) == expected);
}

BOOST_AUTO_TEST_CASE(the_verdicts_for_a_subscriber_of_a_table_that_had_lost_rows) {
    const std::string expected = R"(
0 0 0  ....A ....A ....A ....A
0 1 0  ....A ....A ....A ....A
0 1 1  G...A ....A ....A ....A
1 1 0  G...A G...A ....A ....A
1 1 1  G...A G...A ....A ....A
0 2 0  ....A ....A ....A ....A
0 2 1  G...A ....A ....A ....A
0 2 2  GG..A GG..A ....A ....A
1 2 0  G...A G...A ....A ....A
1 2 1  G...A G...A ....A ....A
1 2 2  GG..A GG..A ....A ....A
2 2 0  GG..A GG..A GG..A ....A
2 2 1  GG..A GG..A GG..A ....A
2 2 2  GG..A GG..A GG..A ....A
0 3 0  ....A ....A ....A ....A
0 3 1  G...A ....A ....A ....A
0 3 2  GG..A GG..A ....A ....A
0 3 3  GGG.A GGG.A GGG.A ....A
1 3 0  G...A G...A ....A ....A
1 3 1  G...A G...A ....A ....A
1 3 2  GG..A GG..A ....A ....A
1 3 3  GGG.A GGG.A GGG.A ....A
2 3 0  GG..A GG..A GG..A ....A
2 3 1  GG..A GG..A GG..A ....A
2 3 2  GG..A GG..A GG..A ....A
2 3 3  GGG.A GGG.A GGG.A ....A
3 3 0  GGG.A GGG.A GGG.A GGG.A
3 3 1  GGG.A GGG.A GGG.A GGG.A
3 3 2  GGG.A GGG.A GGG.A GGG.A
3 3 3  GGG.A GGG.A GGG.A GGG.A
)";
    BOOST_TEST(verdict_table({true, false}) == expected);
}

BOOST_AUTO_TEST_SUITE_END()
