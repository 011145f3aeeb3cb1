#include "hub/batch_size.hpp"

#include <boost/test/unit_test.hpp>

using streamld::batch_size;

BOOST_AUTO_TEST_SUITE(hub_batch_size)

BOOST_AUTO_TEST_CASE(batches_grow_only_beyond_the_socket_buffers_and_until_a_pause) {
    constexpr std::size_t page_bytes = 200'000;
    const auto now = batch_size::clock::now();
    batch_size size;
    for (std::size_t sent = 0; sent < 4'000'000;) {
        const std::size_t bytes = page_bytes >> size.next(now);
        if (sent < 500'000) BOOST_TEST(bytes == page_bytes / 8);
        size.note_sent(bytes, 1, now);
        sent += bytes;
    }

    BOOST_TEST(size.next(now) == 0U);
    BOOST_TEST(size.next(now + std::chrono::seconds(1)) == 3U);
}

BOOST_AUTO_TEST_CASE(a_filter_reads_whole_pages_while_little_matches) {
    const auto now = batch_size::clock::now();
    batch_size size;

    size.note_sent(0, 1, now);
    BOOST_TEST(size.next(now) == 0U);
    size.note_sent(200'000, 1, now);
    BOOST_TEST(size.next(now) == 3U);
}

BOOST_AUTO_TEST_CASE(a_crowd_shares_whole_pages) {
    const auto now = batch_size::clock::now();
    batch_size size;

    size.note_sent(25'000, 8, now);

    BOOST_TEST(size.next(now) == 0U);
}

BOOST_AUTO_TEST_SUITE_END()
