#include "base/heap_bytes.hpp"

#include <boost/test/unit_test.hpp>

#include <cstdlib>
#include <malloc.h>
#include <string>
#include <vector>

using streamld::allocation_bytes;
using streamld::heap_bytes;

BOOST_AUTO_TEST_SUITE(base_heap_bytes)

BOOST_AUTO_TEST_CASE(what_has_allocated_nothing_counts_nothing) {
    BOOST_TEST(heap_bytes(std::string{"short"}) == 0U);
    BOOST_TEST(heap_bytes(std::vector<int>{}) == 0U);
}

BOOST_AUTO_TEST_CASE(room_that_is_not_used_counts) {
    std::string text = "short";
    text.reserve(1000);
    std::vector<char> letters;
    letters.reserve(1000);

    BOOST_TEST(heap_bytes(text) > 1000U);
    BOOST_TEST(heap_bytes(letters) > 1000U);
}

// Sanitizers bring an allocator of their own.
#if !defined(__SANITIZE_ADDRESS__) && !defined(__SANITIZE_THREAD__)
BOOST_AUTO_TEST_CASE(an_allocation_counts_what_malloc_takes) {
    constexpr std::size_t word = sizeof(std::size_t);
    for (std::size_t asked = 1; asked < 5000; ++asked) {
        void* const got = std::malloc(asked);
        const std::size_t taken = ::malloc_usable_size(got) + word;
        std::free(got);

        // A rest that is too small for another allocation is given with it.
        BOOST_TEST_REQUIRE(allocation_bytes(asked) <= taken);
        BOOST_TEST_REQUIRE(allocation_bytes(asked) + 2 * word >= taken);
    }
}
#endif

BOOST_AUTO_TEST_SUITE_END()
