#include "hub/batch_size.hpp"

#include <boost/test/unit_test.hpp>

using streamld::batch_size;

BOOST_AUTO_TEST_SUITE(hub_batch_size)

BOOST_AUTO_TEST_CASE(batches_grow_only_beyond_the_socket_buffers_and_until_a_pause) {
    const auto now = batch_size::clock::now();
    batch_size size(32'768);
    size.note_page(200'000);
    for (std::size_t sent = 0; sent < 4'000'000; sent += 25'000) {
        if (sent < 500'000) BOOST_TEST(size.bytes_max() == 32'768U);
        if (sent < 500'000) BOOST_TEST(size.halvings() == 3U);
        size.note_sent(25'000, now);
        size.begin(now);
    }
    BOOST_TEST(size.bytes_max() == 250'000U);
    BOOST_TEST(size.halvings() == 0U);

    size.begin(now + std::chrono::seconds(1));

    BOOST_TEST(size.bytes_max() == 32'768U);
    BOOST_TEST(size.halvings() == 3U);
}

BOOST_AUTO_TEST_CASE(a_page_is_halved_only_until_it_fits) {
    batch_size size(32'768);

    size.note_page(0);
    BOOST_TEST(size.halvings() == 0U);
    size.note_page(60'000);
    BOOST_TEST(size.halvings() == 1U);
    size.note_page(5'000'000);
    BOOST_TEST(size.halvings() == 3U);
}

BOOST_AUTO_TEST_CASE(a_batch_that_was_never_sent_is_no_reason_to_retry_with_a_smaller_one) {
    batch_size size(32'768);
    size.note_page(10'000);
    size.note_sent(10'000, batch_size::clock::now());

    BOOST_TEST(size.shrink());
    size.note_page(10'000);
    BOOST_TEST(!size.shrink());
}

BOOST_AUTO_TEST_SUITE_END()
