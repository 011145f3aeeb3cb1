// engines: postgres

// The journal where transactions overlap, and what keeps it small.

#include "contract/postgres_lives.hpp"
#include "store/open/maintenance.hpp"
#include "store/postgres/epochs.hpp"
#include "support/postgres_server.hpp" // By this CMake skips the suite where there is none.

namespace life = streamld::tests::life;

BOOST_FIXTURE_TEST_SUITE(contract_postgres_journal, life::three_on_postgres)

BOOST_AUTO_TEST_CASE(open_transaction_holds_up_nobody_and_comes_behind_what_was_read) {
    other.run("BEGIN; SELECT streamld.publish('slow', '1')");
    served.publish("a", "1");
    BOOST_TEST(life::journal_story(served) == "a1 ");
    served.publish("a", "2");
    BOOST_TEST(life::journal_story(served) == "a1 a2 ");

    other.run("SELECT streamld.close('slow'); COMMIT");
    served.publish("a", "3");

    BOOST_TEST(life::journal_story(served) == "a1 a2 slow1 slow:end a3 ");
}

BOOST_AUTO_TEST_CASE(step_that_ends_among_late_entries_loses_none) {
    served.close();
    other.run("BEGIN; SAVEPOINT s; SELECT streamld.publish('slow', '1') FROM generate_series(1, 3)"
    );
    client.run("SELECT streamld.publish('a', '1')");
    BOOST_TEST(client.value("SELECT streamld.assign_positions(2, true)") == "1");
    other.run("COMMIT");

    BOOST_TEST(client.value("SELECT streamld.assign_positions(2, true)") == "2");

    served.open();
    BOOST_TEST(life::journal_story(served) == "a1 slow1 slow2 slow3 ");
}

BOOST_AUTO_TEST_CASE(reader_has_a_long_queue_placed_and_skips_other_streams) {
    client.run("SELECT streamld.publish('a' || n % 50, '1') FROM generate_series(1, 4200) AS n;"
               "SELECT streamld.publish('b', '1')");
    streamld::store::journal_request request;
    request.prefix = "b";

    const auto page = life::journal_page(served, request);

    BOOST_TEST(page.head == 4201);
    BOOST_TEST(page.scanned == page.head);
    BOOST_TEST(life::journal_story(served, request) == "b1 ");
}

BOOST_AUTO_TEST_CASE(placing_beside_an_old_transaction_does_not_look_at_what_has_left_the_queue) {
    served.close();
    other.run("BEGIN ISOLATION LEVEL REPEATABLE READ; SELECT streamld.publish('slow', '1')");
    client.run("SELECT streamld.publish('a', '1') FROM generate_series(1, 300)");
    client.run("SELECT streamld.assign_positions(3, true) FROM generate_series(1, 100)");
    client.run("SELECT streamld.publish('a', '1')");
    const std::string rows_read = "SELECT sum(pg_stat_get_xact_tuples_returned(oid)) FROM pg_class "
                                  "WHERE relname LIKE 'journal%'";

    client.run("BEGIN");
    const int before = std::stoi(client.value(rows_read));
    BOOST_TEST(client.value("SELECT streamld.assign_positions(100, true)") == "1");

    const int looked_at = std::stoi(client.value(rows_read)) - before;
    BOOST_TEST((looked_at > 0 && looked_at < 30), looked_at);
}

BOOST_AUTO_TEST_CASE(entries_of_trimmed_events_go_though_nobody_reads) {
    client.run("SELECT streamld.publish('a', '1') FROM generate_series(1, 10)");

    served.trim("a", 4);
    served.trim("a", 8);

    BOOST_TEST(comes_true("count(*) = 0 FROM streamld.leftover"));
    BOOST_TEST(client.value("SELECT count(*) FROM streamld.journal_queue") == "0");
    BOOST_TEST(
        client.value("SELECT array_agg(through ORDER BY through) FROM streamld.journal") ==
        "{8,9,10}"
    );
}

BOOST_AUTO_TEST_CASE(epoch_is_renewed_also_where_no_stream_is_left) {
    served.publish("a", "1");
    life::delete_stream(served, "a");
    const std::string before = life::journal_page(served).epoch;

    streamld::store::postgres::renew_epochs(url, std::chrono::minutes(1));

    BOOST_TEST(life::journal_page(served).epoch != before);
}

BOOST_AUTO_TEST_CASE(dump_that_has_yet_to_bring_the_triggers_takes_new_epochs_and_no_events) {
    served.publish("a", "1");
    const std::string before = life::journal_page(served).epoch;
    const std::string triggers =
        client.value("SELECT string_agg(pg_get_triggerdef(oid), ';') FROM pg_trigger "
                     "WHERE tgname IN ('queue_sweep', 'renew_journal')");
    client.run("DROP TRIGGER queue_sweep ON streamld.stream_head");
    client.run("DROP TRIGGER renew_journal ON streamld.stream_identity");

    streamld::store::postgres::renew_epochs(url, std::chrono::minutes(1));
    BOOST_CHECK_THROW(served.publish("a", "2"), streamld::store::error);
    BOOST_CHECK_THROW(
        client.run("SELECT streamld.publish('a', '2')"), streamld::tests::sql_failure
    );
    client.run(triggers);

    BOOST_TEST(served.publish("a", "2") == 2);
    BOOST_TEST(life::journal_page(served).epoch != before);
    BOOST_TEST(life::journal_story(served) == "a1 a2 ");
}

BOOST_AUTO_TEST_CASE(verify_finds_a_lost_entry) {
    client.run("SELECT streamld.publish('a', '1') FROM generate_series(1, 3)");
    life::journal_page(served);

    client.run("DELETE FROM streamld.journal WHERE through = 2");

    const auto report = streamld::store::verify(url, {});
    BOOST_TEST_REQUIRE(report.faults().size() == 1U);
    BOOST_TEST(
        report.faults()[0] == "the journal does not list each event of stream \"a\" exactly once"
    );
}

BOOST_AUTO_TEST_SUITE_END()
