// engines: postgres

// Deletions beside other transactions, who hears of them, and what they leave in the tables.

#include "contract/postgres_lives.hpp"
#include "store/open/maintenance.hpp"
#include "support/postgres_server.hpp" // By this CMake skips the suite where there is none.

#include <future>
#include <numeric>

namespace life = streamld::tests::life;

using streamld::store::offset_t;
using streamld::tests::plain_postgres;
using streamld::tests::sql_failure;

namespace {

struct deleting_on_postgres : life::three_on_postgres {
    // A first look names no streams, so there may have to be another event. The second one that is
    // heard of was found by a look that began after the call.
    void let_look() {
        client.run("SET streamld.notify = 'off'");
        for (int look = 0; look < 2; ++look) {
            const auto publish = [&] {
                return client.value("SELECT streamld.publish('seen', '1')");
            };
            const offset_t head = std::stoll(publish());
            BOOST_TEST_REQUIRE(comes_true([&] {
                publish();
                return served.observer.grown_head("seen") >= head;
            }));
        }
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_postgres_deletion, deleting_on_postgres)

BOOST_AUTO_TEST_CASE(sql_deletes_with_its_transaction) {
    served.publish_many("a", 3);

    client.run("BEGIN; SELECT streamld.delete_stream('a'); ROLLBACK");
    BOOST_TEST(served.read_all("a").events.size() == 3U);

    BOOST_TEST(client.value("SELECT streamld.delete_stream('a')") == "3");
    BOOST_TEST(client.value("SELECT streamld.delete_stream('a') IS NULL") == "t");
    BOOST_TEST(client.value("SELECT count(*) FROM streamld.events") == "0");
    BOOST_TEST(client.value("SELECT streamld.publish('a', '4')") == "4");
}

BOOST_AUTO_TEST_CASE(publisher_that_waited_for_a_deletion_makes_the_stream_again) {
    served.publish_many("a", 3);
    client.run("BEGIN; SELECT streamld.delete_stream('a')");
    other.begin("SELECT streamld.publish('a', '4')");
    BOOST_TEST_REQUIRE(
        comes_true("pg_blocking_pids(" + std::to_string(other.backend_pid()) + ") <> '{}'")
    );
    BOOST_TEST(served.publish("b", "1") == 1);

    client.run("COMMIT");

    BOOST_TEST(other.finish() == "4");
    BOOST_TEST(served.info("a")->bounds.horizon == 3);
}

BOOST_AUTO_TEST_CASE(snapshot_from_before_a_deletion_gives_no_number_twice) {
    other.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT streamld.publish('b', '1')");
    client.run("SELECT streamld.publish('a', '1'), streamld.delete_stream('a')");

    const auto must_repeat = [](const sql_failure& fault) { return fault.sqlstate() == "40001"; };
    BOOST_CHECK_EXCEPTION(other.run("SELECT streamld.publish('a', '2')"), sql_failure, must_repeat);

    other.run("ROLLBACK");
    other.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT streamld.publish('b', '1')");
    BOOST_TEST(other.value("SELECT streamld.publish('a', '2')") == "2");
    BOOST_TEST(other.value("SELECT string_agg(name, ' ') FROM streamld.deleted_stream") == "a");
}

BOOST_AUTO_TEST_CASE(offset_that_is_being_saved_neither_holds_up_a_deletion_nor_outlives_it) {
    served.publish_many("a", 3);
    served.save_offset("a", "c", 1);
    other.run("BEGIN; SELECT streamld.save_offset('a', 'c', 2)");

    life::delete_stream(served, "a");
    other.run("SELECT streamld.publish('a', '4'); COMMIT");

    BOOST_TEST(served.get_offset("a", "c") == 0);
    BOOST_TEST(comes_true("count(*) = 0 FROM streamld.consumer"));
}

BOOST_AUTO_TEST_CASE(publishers_of_every_kind_get_each_number_once_beside_deletions) {
    constexpr int rounds = 40;
    const auto repeat = [this](const std::string& call) {
        plain_postgres own{url};
        std::vector<std::string> answers;
        for (int i = 0; i < 4 * rounds; ++i)
            answers.push_back(own.value("SELECT streamld." + call));
        return answers;
    };
    auto by_sql = std::async(std::launch::async, repeat, "publish('a', '1')");
    auto deleter = std::async(std::launch::async, repeat, "delete_stream('a'), pg_sleep(0.001)");
    std::vector<offset_t> given;
    auto work = [&](streamld::store::tx_handle& tx) -> boost::asio::awaitable<void> {
        const offset_t offset = co_await tx.publish_tx("a", "1");
        given.push_back(offset);
    };

    for (int i = 0; i < rounds; ++i) {
        given.push_back(served.publish("a", "1"));
        served.transact(work);
        served.loop.await(served.engine().create("a", streamld::tests::in_time()));
    }

    deleter.get();
    for (const std::string& offset : by_sql.get())
        given.push_back(std::stoll(offset));
    std::ranges::sort(given);
    std::vector<offset_t> dense(6 * rounds);
    std::iota(dense.begin(), dense.end(), 1);
    BOOST_TEST(given == dense);
    BOOST_TEST(served.observer.restores() == 0U);
    BOOST_TEST(streamld::store::verify(url, {}).faults().empty());
}

BOOST_AUTO_TEST_CASE(next_life_has_a_higher_id_although_its_maker_drew_one_early) {
    plain_postgres own{url};
    const std::string next_id = "ALTER SEQUENCE streamld.stream_identity_id_seq RESTART ";
    own.run(next_id + "100");
    own.run("SELECT streamld.publish('a', '1')");

    own.run("SELECT streamld.delete_stream('a')");
    own.run(next_id + "99");
    BOOST_TEST(served.publish("a", "2") == 2);
    own.run("SELECT streamld.delete_stream('a')");
    own.run(next_id + "98");
    BOOST_TEST(own.value("SELECT streamld.publish('a', '3')") == "3");

    BOOST_TEST(own.value("SELECT id FROM streamld.stream WHERE name = 'a'") == "102");
    BOOST_TEST(streamld::store::verify(url, {}).faults().empty());
}

BOOST_AUTO_TEST_CASE(poll_finds_a_deletion_though_the_stream_was_made_again) {
    life::listening_engine listener(url);
    client.run("SET streamld.notify = 'off'");
    BOOST_TEST_REQUIRE(comes_true([&] {
        client.run("SELECT streamld.publish('seen', '1')");
        return listener.has_heard("seen:grown");
    }));

    client.run(
        "SELECT streamld.publish('a', '1'), streamld.delete_stream('a'), streamld.publish('a', '2')"
    );

    BOOST_TEST(comes_true([&] { return listener.has_heard("a:grown"); }));
    BOOST_TEST(listener.has_heard("a:deleted@1"));
}

BOOST_AUTO_TEST_CASE(other_gateways_are_told_to_look) {
    client.run("SELECT streamld.publish('a', '1'), streamld.publish('b', '1')");
    other.run("LISTEN streamld");
    const auto is_told = [&] {
        const auto heard = other.next_notification(std::chrono::milliseconds(100));
        return heard && heard->payload == "*";
    };

    life::delete_stream(served, "a");
    BOOST_TEST(comes_true(is_told));
    client.run("SELECT streamld.delete_stream('b')");
    BOOST_TEST(comes_true(is_told));
}

BOOST_AUTO_TEST_CASE(deleting_the_oldest_stream_or_all_is_no_restore) {
    served.publish("oldest", "1");
    let_look();

    life::delete_stream(served, "oldest");
    let_look();
    client.run("SELECT streamld.delete_stream(name) FROM streamld.stream");
    let_look();

    BOOST_TEST(served.observer.restores() == 0U);
    storage->renew_epochs();
    BOOST_TEST(comes_true([&] { return served.observer.restores() == 1; }));
}

BOOST_AUTO_TEST_CASE(what_sql_has_deleted_is_no_fault_and_is_swept_by_the_next_gateway) {
    served.close();
    client.run("SELECT streamld.publish('a', '1'), streamld.delete_stream('a');"
               "SELECT streamld.publish_once('a', n::text, '1') FROM generate_series(1, 30) AS n;"
               "SELECT streamld.delete_stream('a'), streamld.publish('a', '1')");
    client.run("SELECT streamld.sweep(NULL, 7) FROM generate_series(1, 4)");
    BOOST_TEST(streamld::store::verify(url, {}).faults().empty());

    served.open();

    BOOST_TEST(comes_true("count(*) = 0 FROM streamld.leftover WHERE NOT is_waiting"));
    BOOST_TEST(client.value("SELECT string_agg(sequence::text, ' ') FROM streamld.event") == "32");
    BOOST_TEST(client.value("SELECT count(*) FROM streamld.idempotency") == "0");
    BOOST_TEST(client.value("SELECT count(*) FROM streamld.journal") == "2");
    BOOST_TEST(life::journal_story(served) == "a:deleted@31 a32 ");
}

BOOST_AUTO_TEST_SUITE_END()
