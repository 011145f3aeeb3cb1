// engines: postgres

#include "store/backend/observer.hpp"
#include "store/postgres/libpq/blocking_connection.hpp"
#include "support/postgres_server.hpp"

#include <boost/test/unit_test.hpp>

#include <thread>

using streamld::store::error;

namespace {

struct setup_connection_fixture {
    streamld::tests::test_database database;
    streamld::store::store_observer observer;
    streamld::store::postgres::blocking_connection db{
        streamld::store::postgres::dsn::parse(database.url()), std::chrono::minutes(1), observer};

    void expect_failure(const std::string& script, const std::string& message) {
        const auto has_message = [&](const error& fault) {
            return fault.detail().find(message) != std::string::npos;
        };
        BOOST_CHECK_EXCEPTION(db.run_script(script), error, has_message);
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_postgres_blocking_connection, setup_connection_fixture)

BOOST_AUTO_TEST_CASE(scripts_and_queries_share_a_transaction) {
    db.run_script("BEGIN; CREATE TABLE t (n int); SELECT 1");
    db.ask("INSERT INTO t VALUES ($1)", -7);
    BOOST_TEST(db.ask("SELECT n FROM t").integer(0, 0) == -7);
    db.run_script("ROLLBACK");
    BOOST_TEST(db.ask("SELECT to_regclass('t')").is_null(0, 0));
}

BOOST_AUTO_TEST_CASE(script_can_exceed_the_socket_buffer) {
    db.run_script("CREATE TABLE t AS SELECT length('" + std::string(8'000'000, 'x') + "')");
    BOOST_TEST(db.ask("TABLE t").integer(0, 0) == 8'000'000);
}

BOOST_AUTO_TEST_CASE(connection_survives_a_write_in_a_read_only_script) {
    expect_failure("BEGIN READ ONLY; CREATE TABLE t ()", "read-only");
    db.run_script("ROLLBACK");
    BOOST_TEST(db.ask("SELECT true").boolean(0, 0));
}

BOOST_AUTO_TEST_CASE(terminated_script_reports_the_reason) {
    expect_failure("SELECT 1; SELECT pg_terminate_backend(pg_backend_pid())", "administrator");
    BOOST_TEST(db.raw().is_broken());
}

BOOST_AUTO_TEST_CASE(running_script_reports_progress_and_can_be_interrupted) {
    const auto tick = [&] {
        if (db.raw().last_info() == "started") std::thread([&] { db.interrupt(); }).join();
    };
    const std::string script = "DO $$ BEGIN RAISE INFO 'started'; PERFORM pg_sleep(60); END $$";
    BOOST_CHECK_THROW(db.run_script(script, tick), error);
    BOOST_CHECK_THROW(db.ask("SELECT 1"), error);
}

BOOST_AUTO_TEST_CASE(exception_from_tick_ends_the_wait) {
    int ticks = 0;
    const auto tick = [&] {
        if (++ticks == 2) throw std::range_error("stop");
    };
    BOOST_CHECK_THROW(db.run_script("SELECT pg_sleep(60)", tick), std::range_error);
    BOOST_TEST(db.raw().is_in_transaction());
}

BOOST_AUTO_TEST_SUITE_END()
