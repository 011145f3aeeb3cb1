#include "hub/reads/offset_set.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <set>

using streamld::store::offset_t;

BOOST_AUTO_TEST_SUITE(hub_offset_set)

BOOST_AUTO_TEST_CASE(overlapping_insertions_give_the_same_members_as_a_plain_set) {
    streamld::offset_set set;
    std::set<offset_t> expected;
    for (const offset_t stride : std::vector<offset_t>{128, 1, 16'384, 3, offset_t{1} << 40, 127}) {
        std::vector<offset_t> offsets;
        for (offset_t i = 1; i <= 3000; ++i)
            offsets.push_back(i * stride);
        set.insert(offsets);
        expected.insert(offsets.begin(), offsets.end());
        BOOST_TEST(std::ranges::equal(set.after(0, set.size()), expected));
    }
    BOOST_TEST(set.after(2999, 2) == (std::vector<offset_t>{3000, 3003}));

    expected.erase(expected.upper_bound(set.shrink(5000)), expected.end());

    BOOST_TEST(set.memory() <= 5000U);
    BOOST_TEST(set.size() > 3000U);
    BOOST_TEST(std::ranges::equal(set.after(0, 100'000), expected));
}

BOOST_AUTO_TEST_SUITE_END()
