#include "store/common/byte_search.hpp"

#include <boost/test/unit_test.hpp>

#include <algorithm>
#include <cstddef>
#include <vector>

BOOST_AUTO_TEST_SUITE(store_byte_search)

BOOST_AUTO_TEST_CASE(it_finds_the_first_match_for_every_size_start_and_position) {
    const auto is_outside_ascii = [](auto c) { return c < 0; };
    for (std::size_t size = 0; size <= 50; ++size) {
        for (std::size_t from = 0; from <= size; ++from) {
            for (std::size_t match = from; match <= size; ++match) {
                // A vector has no terminator, so a sanitizer detects any read past the end.
                std::vector<char> bytes(size, '\x80');
                char* const text = bytes.data();
                std::fill(text + from, text + match, 'a');
                const char* const found =
                    streamld::store::find_byte({text, size}, text + from, is_outside_ascii);
                BOOST_REQUIRE(found == text + match);
            }
        }
    }
}

BOOST_AUTO_TEST_SUITE_END()
