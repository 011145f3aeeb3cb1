#include "cli/common/progress_line.hpp"

#include <boost/test/unit_test.hpp>

using streamld::app::counting_time;
using namespace std::chrono_literals;

BOOST_AUTO_TEST_SUITE(cli_common_progress_line)

BOOST_AUTO_TEST_CASE(the_rate_leaves_out_what_comes_before_the_first_piece) {
    counting_time time;
    const counting_time::clock::time_point begin{};

    static_cast<void>(time.until(begin, 0));
    static_cast<void>(time.until(begin + 60s, 0));
    static_cast<void>(time.until(begin + 61s, 100));

    BOOST_TEST(time.until(begin + 63s, 300).count() == 2.0);
}

BOOST_AUTO_TEST_CASE(the_next_part_of_a_job_is_counted_anew) {
    counting_time time;
    const counting_time::clock::time_point begin{};

    static_cast<void>(time.until(begin, 900));
    static_cast<void>(time.until(begin + 9s, 1000));
    static_cast<void>(time.until(begin + 10s, 100));

    BOOST_TEST(time.until(begin + 11s, 200).count() == 1.0);
}

BOOST_AUTO_TEST_SUITE_END()
