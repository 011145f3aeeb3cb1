#include "base/block_cache.hpp"

#include <boost/test/unit_test.hpp>

#include <cstddef>
#include <cstring>
#include <malloc.h>
#include <thread>
#include <vector>

namespace {

using streamld::block_cache;

constinit thread_local block_cache tested_cache;

/// Under a sanitizer, this does not count the test's blocks; the leak check covers them there.
std::size_t bytes_from_malloc() {
    return ::mallinfo2().uordblks;
}

std::vector<void*> allocate_kibibytes(std::size_t count) {
    std::vector<void*> blocks(count);
    for (void*& block : blocks)
        block = tested_cache.allocate(1024);
    return blocks;
}

void deallocate_blocks(const std::vector<void*>& blocks) {
    for (void* const block : blocks)
        tested_cache.deallocate(block);
}

// For the vectors, the threads and glibc's own cache.
constexpr std::size_t malloc_slack = std::size_t{128} * 1024;

} // namespace

BOOST_AUTO_TEST_SUITE(base_block_cache)

BOOST_AUTO_TEST_CASE(a_reused_block_is_large_enough_for_every_size) {
    tested_cache.deallocate(nullptr);
    for (std::size_t bytes = 0; bytes < 5000; ++bytes) {
        void* const block = tested_cache.allocate(bytes);
        BOOST_REQUIRE(::malloc_usable_size(block) >= bytes);
        std::memset(block, 0xff, bytes);
        tested_cache.deallocate(block);
    }
}

BOOST_AUTO_TEST_CASE(a_thread_that_only_frees_keeps_a_bounded_amount) {
    const std::size_t before = bytes_from_malloc();
    const auto blocks = allocate_kibibytes(5000);
    std::size_t after = 0;
    std::thread([&] {
        deallocate_blocks(blocks);
        after = bytes_from_malloc();
    }).join();
    BOOST_TEST(after <= before + block_cache::cached_bytes_max + malloc_slack);
}

BOOST_AUTO_TEST_CASE(a_thread_keeps_nothing_after_it_has_ended) {
    struct late_owner {
        std::vector<void*> blocks = allocate_kibibytes(400);

        ~late_owner() { deallocate_blocks(blocks); }
    };

    const std::size_t before = bytes_from_malloc();
    std::thread([] {
        // This is constructed before the cache's first use, so it is destroyed after its cleanup.
        thread_local const late_owner owner;
        deallocate_blocks(allocate_kibibytes(400));
    }).join();
    BOOST_TEST(bytes_from_malloc() <= before + malloc_slack);
}

BOOST_AUTO_TEST_CASE(a_block_that_is_freed_with_its_size_is_reused_only_where_it_fits) {
    tested_cache.deallocate(nullptr, 1);
    for (std::size_t bytes = 0; bytes < 5000; ++bytes) {
        void* const block = tested_cache.allocate(bytes);
        BOOST_REQUIRE(::malloc_usable_size(block) >= bytes);
        tested_cache.deallocate(block, bytes);
    }
}

BOOST_AUTO_TEST_SUITE_END()
