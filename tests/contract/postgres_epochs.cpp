// engines: postgres

// New epochs for all streams, as a restored database needs them.

#include "store/common/epoch.hpp"
#include "store/postgres/epochs.hpp"
#include "support/plain_postgres.hpp"
#include "support/postgres_server.hpp"
#include "support/store_fixture.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::is_renewed;
using streamld::store::postgres::renew_epochs;
using streamld::tests::plain_postgres;
using streamld::tests::store_fixture;
using streamld::tests::test_database;

BOOST_AUTO_TEST_SUITE(contract_postgres_epochs)

BOOST_AUTO_TEST_CASE(a_restored_store_gets_an_epoch_of_its_own_for_each_stream) {
    const test_database database;
    store_fixture store(database.url());
    store.publish_many("a", 3);
    store.publish_many("b", 2);
    const std::string before = store.info("a")->bounds.epoch;

    const auto count = renew_epochs(database.url(), std::chrono::seconds(5));

    const auto a = store.info("a")->bounds;
    const auto b = store.info("b")->bounds;
    BOOST_TEST(count == 2);
    BOOST_TEST(!is_renewed(before));
    BOOST_TEST(is_renewed(a.epoch));
    BOOST_TEST(a.epoch.size() == before.size());
    BOOST_TEST(a.epoch != b.epoch);
    BOOST_TEST(a.head == 3);
    BOOST_TEST(store.publish("a", "4") == 4);
}

BOOST_AUTO_TEST_CASE(a_second_restore_renews_them_again) {
    const test_database database;
    store_fixture store(database.url());
    store.publish("a", "1");

    renew_epochs(database.url(), std::chrono::seconds(5));
    const std::string first = store.info("a")->bounds.epoch;
    renew_epochs(database.url(), std::chrono::seconds(5));

    BOOST_TEST(store.info("a")->bounds.epoch != first);
}

BOOST_AUTO_TEST_SUITE_END()
