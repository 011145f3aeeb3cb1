// engines: postgres

// A database that goes back to an earlier state below a running engine: its numbers are given a
// second time, so readers from before must be told.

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

namespace {

constexpr std::chrono::seconds soon_enough{10};

streamld::store::open_options quick_looks() {
    streamld::store::open_options options;
    options.poll_interval = std::chrono::milliseconds(20);
    return options;
}

struct served_database {
    test_database database;
    store_fixture store{database.url(), quick_looks()};
    plain_postgres owner{database.url()};

    // Who locks whole tables may deadlock with the engine. The first to notice gives way.
    served_database() { owner.run("SET deadlock_timeout = '1min'"); }

    // As a dump has them.
    void copy_tables() {
        owner.run("CREATE SCHEMA old;"
                  "CREATE TABLE old.identity AS TABLE streamld.stream_identity;"
                  "CREATE TABLE old.head AS TABLE streamld.stream_head;"
                  "CREATE TABLE old.event AS TABLE streamld.event");
    }

    void load_copy() {
        owner.run("BEGIN;"
                  "TRUNCATE streamld.stream_identity, streamld.stream_head, streamld.event;"
                  "INSERT INTO streamld.stream_identity OVERRIDING SYSTEM VALUE TABLE old.identity;"
                  "INSERT INTO streamld.stream_head TABLE old.head;"
                  "INSERT INTO streamld.event TABLE old.event;"
                  "COMMIT");
    }

    // What is told of an event was found by a look that began after the call. A first look names no
    // streams, so there may have to be another event.
    void let_look(store_fixture& who) {
        bool has_looked = false;
        for (int tries = 0; tries < 50 && !has_looked; ++tries) {
            const std::string next = "SELECT streamld.publish('looked', '1')";
            const auto head = std::stoll(owner.value("SET streamld.notify = 'off'; " + next));
            has_looked = who.observer.wait(std::chrono::milliseconds(500), [&] {
                return who.observer.grown_head("looked") >= head;
            });
        }
        BOOST_TEST_REQUIRE(has_looked);
    }

    static bool is_told(const store_fixture& who) {
        return who.observer.wait(soon_enough, [&] { return who.observer.restores() > 0; });
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_postgres_restore, served_database)

BOOST_AUTO_TEST_CASE(a_loaded_dump_gives_each_stream_a_new_epoch) {
    store.publish_many("s", 5);
    copy_tables();
    store.publish_many("s", 5);
    let_look(store);

    load_copy();

    BOOST_TEST(is_told(store));
    BOOST_TEST(is_renewed(store.info("s")->bounds.epoch));
    BOOST_TEST(store.publish("s", "6") == 6);
}

BOOST_AUTO_TEST_CASE(several_engines_renew_the_epochs_once) {
    store_fixture second(database.url(), quick_looks());
    store.publish("s", "1");
    copy_tables();
    owner.run("CREATE TABLE old.renewal (key text);"
              "CREATE FUNCTION old.note() RETURNS trigger LANGUAGE plpgsql AS "
              "'BEGIN INSERT INTO old.renewal VALUES (new.key); RETURN new; END';"
              "CREATE TRIGGER note AFTER INSERT OR UPDATE ON streamld.meta FOR EACH ROW "
              "WHEN (new.key = 'epochs_renewed') EXECUTE FUNCTION old.note()");
    store.publish("s", "2");
    let_look(store);
    let_look(second);

    load_copy();

    BOOST_TEST(is_told(store));
    BOOST_TEST(is_told(second));
    BOOST_TEST(owner.value("SELECT count(*) FROM old.renewal") == "1");
}

BOOST_AUTO_TEST_CASE(epochs_that_a_command_renews_are_told) {
    store.publish("s", "1");
    let_look(store);

    renew_epochs(database.url(), soon_enough);

    BOOST_TEST(is_told(store));
}

BOOST_AUTO_TEST_CASE(epochs_that_somebody_renews_by_sql_stay) {
    store.publish("s", "1");
    let_look(store);

    owner.run("UPDATE streamld.stream_identity SET epoch = '000000' || right(epoch, 10)");
    const std::string epoch = store.info("s")->bounds.epoch;

    BOOST_TEST(is_told(store));
    let_look(store);
    BOOST_TEST(store.info("s")->bounds.epoch == epoch);
    BOOST_TEST(store.observer.restores() == 1U);
}

BOOST_AUTO_TEST_CASE(a_stream_that_lost_its_newest_events_is_noticed_by_the_next_publish) {
    streamld::store::open_options options;
    options.poll_interval = std::chrono::minutes(1);
    store_fixture publisher(database.url(), options);
    publisher.publish_many("s", 10);
    owner.run("UPDATE streamld.stream_head SET head = 8 WHERE head = 10;"
              "DELETE FROM streamld.event WHERE sequence > 8");

    BOOST_TEST(publisher.publish("s", "9") == 9);

    BOOST_TEST(is_told(publisher));
    BOOST_TEST(is_renewed(publisher.info("s")->bounds.epoch));
}

BOOST_AUTO_TEST_CASE(maintenance_is_no_restore) {
    store.publish_many("s", 10);
    let_look(store);

    owner.run("VACUUM FULL FREEZE");
    owner.run("REINDEX SCHEMA streamld");
    let_look(store);
    let_look(store);

    BOOST_TEST(store.observer.restores() == 0U);
}

BOOST_AUTO_TEST_SUITE_END()
