// engines: postgres

// A stream's end in plain SQL, and gateways that do not know of ends.

#include "support/plain_postgres.hpp"
#include "support/postgres_server.hpp"
#include "support/store_fixture.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::errc;
using streamld::store::offset_t;
using streamld::tests::fails_with;
using streamld::tests::plain_postgres;
using streamld::tests::sql_failure;

namespace {

struct shared_database {
    streamld::tests::test_database database;
    streamld::tests::store_fixture store{database.url()};
    plain_postgres client{database.url()};

    // A first look names no streams, so an end before it would never be heard of.
    void pass_first_look() {
        store.loop.until([&] {
            client.run("BEGIN; SET LOCAL streamld.notify = 'off';"
                       "SELECT streamld.publish('seen', '1'); NOTIFY streamld, '*'; COMMIT");
            return store.observer.grown_head("seen") > 0;
        });
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_postgres_closing, shared_database)

BOOST_AUTO_TEST_CASE(sql_ends_a_stream_with_its_last_event) {
    pass_first_look();
    client.run("BEGIN; SELECT streamld.publish('a', '1'); SELECT streamld.close('a'); ROLLBACK");
    BOOST_TEST(!store.info("a").has_value());

    client.run("BEGIN; SELECT streamld.publish('a', '1')");
    const std::string last = client.value("SELECT streamld.close('a')");
    client.run("COMMIT");

    BOOST_TEST(last == "1");
    BOOST_TEST(client.value("SELECT streamld.close('a')") == "1");
    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        return store.observer.end_of("a") == std::optional<offset_t>{1};
    }));
    BOOST_TEST(fails_with(errc::stream_closed, [&] { store.publish("a", "2"); }));
}

BOOST_AUTO_TEST_CASE(transaction_of_the_engine_publishes_and_ends_together) {
    pass_first_look();
    std::optional<errc> refusal;
    auto work = [&](streamld::store::tx_handle& tx) -> boost::asio::awaitable<void> {
        co_await tx.publish_tx("a", "1");
        std::vector<streamld::store::tx_handle::sql_value> none;
        co_await tx.execute("SELECT streamld.close('a')", std::move(none));
        try {
            co_await tx.publish_tx("a", "2");
        } catch (const streamld::store::error& fault) {
            refusal = fault.which();
        }
        co_await tx.publish_tx("b", "1");
    };

    store.transact(work);

    BOOST_TEST((refusal == errc::stream_closed));
    BOOST_TEST(store.read_all("a").events.size() == 1U);
    BOOST_TEST(store.info("a")->bounds.is_closed);
    BOOST_TEST(store.info("b")->bounds.head == 1);
    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        return store.observer.end_of("a") == std::optional<offset_t>{1};
    }));
}

BOOST_AUTO_TEST_CASE(nothing_is_published_behind_an_end) {
    client.run("SELECT streamld.publish_once('a', 'k', '1')");
    store.close_stream("a");

    for (const char* call : {"publish('a', '2')", "publish_once('a', 'new', '2')", "close('..')"})
        BOOST_CHECK_THROW(client.run(std::string("SELECT streamld.") + call), sql_failure);

    BOOST_TEST(client.value("SELECT streamld.publish_once('a', 'k', '1')") == "1");
    BOOST_TEST(client.value("SELECT count(*) FROM streamld.event") == "1");
}

BOOST_AUTO_TEST_CASE(trigger_on_the_events_can_close_their_stream) {
    client.run("CREATE FUNCTION close_a() RETURNS trigger LANGUAGE plpgsql AS "
               "$$ BEGIN PERFORM streamld.close('a'); RETURN NULL; END $$;"
               "CREATE TRIGGER close_a AFTER INSERT ON streamld.event EXECUTE FUNCTION close_a()");

    store.publish("a", "1");

    BOOST_TEST(store.info("a")->bounds.head == 1);
    BOOST_TEST(store.info("a")->bounds.is_closed);
}

BOOST_AUTO_TEST_SUITE_END()
