// What the Postgres engine knows of the streams' heads, and when a number comes twice.

#include "store/postgres/watch/known_heads.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::postgres::known_heads;

BOOST_AUTO_TEST_SUITE(store_postgres_known_heads)

BOOST_AUTO_TEST_CASE(a_number_that_this_process_gives_twice_is_noticed) {
    known_heads heads;

    BOOST_TEST(heads.add_own("s", 1, 10));
    BOOST_TEST(heads.add_own("s", 11, 11));
    heads.age();
    BOOST_TEST(!heads.add_own("s", 9, 9));
}

BOOST_AUTO_TEST_CASE(others_may_be_heard_of_before_our_own_publish) {
    known_heads heads;

    heads.add("s", 12);

    BOOST_TEST(heads.add_own("s", 11, 11));
    BOOST_TEST(!heads.add("s", 12));
}

BOOST_AUTO_TEST_CASE(each_look_hears_of_a_stream_once) {
    known_heads heads;

    BOOST_TEST(heads.add("s", 3));
    BOOST_TEST(!heads.add("s", 3));
    heads.age();
    BOOST_TEST(heads.add("s", 3));
}

BOOST_AUTO_TEST_CASE(end_is_news_though_the_head_is_known) {
    known_heads heads;
    heads.add("s", 3);

    BOOST_TEST(heads.add("s", 3, true));
    BOOST_TEST(!heads.add("s", 3, true));
}

BOOST_AUTO_TEST_CASE(each_life_of_a_name_has_its_end_and_its_deletion) {
    known_heads heads;
    heads.add("s", 3, true);

    BOOST_TEST(heads.add_deletion("s", 3, 1));
    BOOST_TEST(heads.add("s", 3, true));
    heads.age();
    BOOST_TEST(!heads.add_deletion("s", 3, 1));
    BOOST_TEST(heads.add_deletion("s", 3, 2));
}

BOOST_AUTO_TEST_CASE(heads_are_kept_for_one_look_more) {
    known_heads heads;
    BOOST_TEST(heads.add_deletion("s", 3, 1));
    heads.age();
    BOOST_TEST(!heads.add_deletion("s", 3, 1));
    heads.age();
    heads.age();

    BOOST_TEST(heads.add_deletion("s", 3, 1));
}

BOOST_AUTO_TEST_SUITE_END()
