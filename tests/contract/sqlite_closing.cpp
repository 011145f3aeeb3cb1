// engines: sqlite

// A stream's end in plain SQL, and programs that do not know of ends.

#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::errc;
using streamld::store::offset_t;
using streamld::tests::fails_with;
using streamld::tests::plain_sqlite;
using streamld::tests::sql_failure;

namespace {

struct shared_file {
    streamld::tests::temp_dir directory;
    std::string path = directory.file("store.db");
    streamld::tests::store_fixture store{"sqlite:" + path};
    plain_sqlite client{path};
};

constexpr const char* publish = "INSERT INTO streamld_publish (stream, payload) VALUES ('a', '1')";
constexpr const char* end_it = "INSERT INTO streamld_close (stream) VALUES ('a')";

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_closing, shared_file)

BOOST_AUTO_TEST_CASE(sql_ends_a_stream_with_its_last_event) {
    client.run("PRAGMA trusted_schema = OFF");
    client.run(std::string("BEGIN IMMEDIATE; ") + publish + "; " + end_it + "; ROLLBACK");
    BOOST_TEST(!store.info("a").has_value());

    client.run(std::string("BEGIN IMMEDIATE; ") + publish + "; " + end_it + "; COMMIT");

    BOOST_TEST(store.read_all("a").events.size() == 1U);
    BOOST_TEST(store.observer.wait(std::chrono::seconds(20), [&] {
        return store.observer.end_of("a") == std::optional<offset_t>{1};
    }));
    BOOST_TEST(fails_with(errc::stream_closed, [&] { store.publish("a", "2"); }));
    BOOST_TEST(client.value("SELECT stream FROM streamld_close") == "a");
}

BOOST_AUTO_TEST_CASE(transaction_of_the_engine_publishes_and_ends_together) {
    std::optional<errc> refusal;
    auto work = [&](streamld::store::tx_handle& tx) -> boost::asio::awaitable<void> {
        co_await tx.publish_tx("a", "1");
        std::vector<streamld::store::tx_handle::sql_value> none;
        co_await tx.execute(end_it, std::move(none));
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

BOOST_AUTO_TEST_CASE(nothing_is_published_behind_an_end_whatever_the_clause) {
    store.publish("a", "1");
    store.close_stream("a");

    for (const char* clause : {"", "OR IGNORE", "OR REPLACE", "OR FAIL"}) {
        const std::string verb = std::string("INSERT ") + clause + " INTO ";
        BOOST_CHECK_THROW(
            client.run(verb + "streamld_publish (stream, payload) VALUES ('b', '1'), ('a', '2')"),
            sql_failure
        );
        BOOST_CHECK_THROW(
            client.run(
                verb + "streamld_publish_once (stream, idempotency_key, payload) "
                       "VALUES ('a', 'k', '2')"
            ),
            sql_failure
        );
        client.run(verb + "streamld_close (stream) VALUES ('a')");
        BOOST_CHECK_THROW(client.run(verb + "streamld_close (stream) VALUES ('..')"), sql_failure);
    }

    BOOST_TEST(client.value("SELECT count(*) FROM streamld_event") == "1");
}

// As sqlite3's .dump without its views and triggers, or an ORM's copy, leaves the file.
BOOST_AUTO_TEST_CASE(end_is_in_the_rows_so_that_a_copy_of_the_tables_has_it) {
    store.append(streamld::tests::last_event("a", "1"));
    store.close();
    client.run("DROP VIEW streamld_close; DROP TRIGGER streamld_publish_insert");

    store.open();

    BOOST_TEST(fails_with(errc::stream_closed, [&] { store.publish("a", "2"); }));
    BOOST_CHECK_THROW(client.run(publish), sql_failure);
    client.run(end_it);
}

BOOST_AUTO_TEST_SUITE_END()
