// Stores and programs that are older than the journal and deletions, and copies that are put back.

#include "contract/life_verbs.hpp"
#include "contract/sqlite_life_file.hpp"
#include "store/sqlite/migrations.hpp"
#include "support/commands.hpp"

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_older, streamld::tests::life_file)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::errc;

static std::string first_release_in(const temp_dir& directory) {
    std::string path = directory.file("old.db");
    plain_sqlite client(path);
    client.run("PRAGMA journal_mode = WAL");
    client.run(std::string(streamld::store::sqlite::migrations().front().sql));
    client.run("INSERT INTO streamld_meta (key, value) VALUES ('schema_version', 1); "
               "INSERT INTO streamld_publish (stream, key, payload) "
               "VALUES ('a', 'k', '1'), ('b', 'k', '1'), ('a', 'k', '2')");
    return path;
}

static void put_back(const std::string& copy, life_file& into) {
    const auto done =
        run_command("sqlite3 -cmd '.timeout 20000' '" + into.path + "' '.restore " + copy + "'");
    BOOST_TEST_REQUIRE(done.status == 0, done.output);
    into.store.loop.until([&] { return into.store.observer.restores() > 0; });
}

BOOST_AUTO_TEST_CASE(older_store_is_read_behind_a_held_lock_and_gets_its_journal_afterwards) {
    const std::string old = first_release_in(directory);
    plain_sqlite holder(old);
    holder.run("BEGIN IMMEDIATE");
    streamld::store::open_options options;
    options.busy_timeout = std::chrono::milliseconds(500);
    store_fixture opened(old, options);

    BOOST_TEST(!opened.read_all("none").bounds.exists);
    BOOST_TEST(describe(opened, "a", {"n"}).info.bounds.head == 2);
    BOOST_TEST(rules(opened, true).empty());
    holder.run("COMMIT");

    BOOST_TEST(journal_story(opened) == "a1 a2 b1 ");
    BOOST_TEST(streamld::store::verify(old).is_whole());
}

BOOST_AUTO_TEST_CASE(
    older_store_is_put_back_under_a_running_engine, *needs_command("sqlite3 -version")
) {
    store.publish("a", "1");
    store.publish("c", "1");
    delete_stream(store, "a");

    put_back(first_release_in(directory), *this);

    BOOST_TEST(store.publish("a", "3") == 3);
    BOOST_TEST(journal_story(store) == "a1 a2 b1 a3 ");
}

BOOST_AUTO_TEST_CASE(copy_from_before_a_deletion_is_a_restore, *needs_command("sqlite3 -version")) {
    store.publish("a", "1");
    client.run("VACUUM INTO '" + directory.file("copy.db") + "'");
    delete_stream(store, "a");
    const std::string before = journal_page(store).epoch;

    put_back(directory.file("copy.db"), *this);

    BOOST_TEST(journal_page(store).epoch != before);
    BOOST_TEST(journal_story(store) == "a1 ");
}

BOOST_AUTO_TEST_CASE(journal_gets_what_happened_while_its_triggers_were_lost) {
    store.publish("a", "1");
    store.close_stream("b");
    client.run("DROP TRIGGER streamld_journal_events; DROP TRIGGER streamld_journal_end");
    store.append(last_event("a", "2"));

    store.reopen();

    BOOST_TEST(journal_story(store) == "a1 b:end a2 a:end ");
}

BOOST_AUTO_TEST_CASE(copy_that_lost_the_deleted_heads_is_refused) {
    store.publish("a", "1");
    store.close();

    client.run("DROP TABLE streamld_deleted");

    BOOST_TEST(fails_with(errc::foreign, [&] { store.open(); }));
}

// As commit 3e99097 stores a batch of two and one more publish in one group.
BOOST_AUTO_TEST_CASE(gateway_that_knows_no_deletions_goes_on_behind_the_old_head) {
    store.publish("a", "1");
    store.close();
    delete_by_sql("a");

    client.run("INSERT INTO streamld_stream (name, epoch, created_at) "
               "VALUES ('a', '0123456789abcdef', 7); "
               "INSERT INTO streamld_event (id, created_at, payload) "
               "VALUES ((2 << 40) + 1, 7, '2'), ((2 << 40) + 2, 7, '3'), ((2 << 40) + 4, 7, '4'); "
               "UPDATE streamld_stream SET head = 4, horizon = 1, changed = 3, last_event_at = 7 "
               "WHERE id = 2");

    store.open();
    BOOST_TEST(is_whole());
    BOOST_TEST(journal_story(store) == "a:deleted@1 a2 a3 a4 ");
    for (const auto& event : store.read_all("a").events)
        BOOST_TEST(event.payload == std::to_string(event.offset));
}

BOOST_AUTO_TEST_CASE(such_a_gateway_renews_the_epochs_unless_a_deletion_misled_it) {
    store.publish("a", "1");
    const std::string journal = journal_page(store).epoch;
    // One statement has one time, however slow the machine is.
    client.run("CREATE TEMP VIEW renewal (deleted) AS SELECT NULL; "
               "CREATE TEMP TRIGGER renew INSTEAD OF INSERT ON renewal BEGIN "
               "INSERT INTO streamld_delete (stream) VALUES (NEW.deleted); "
               "UPDATE streamld_stream SET epoch = '0000000123456789', changed = 1 << 32; END");
    store.publish("b", "1");

    client.run("INSERT INTO renewal VALUES ('b')");
    BOOST_TEST(store.info("a")->bounds.epoch != "0000000123456789");
    BOOST_TEST(journal_page(store).epoch == journal);

    client.run("UPDATE streamld_meta SET value = value - 60 WHERE key = 'deleted_at'; "
               "INSERT INTO renewal VALUES (NULL)");
    BOOST_TEST(store.info("a")->bounds.epoch == "0000000123456789");
    BOOST_TEST(journal_page(store).epoch != journal);
}

BOOST_AUTO_TEST_SUITE_END()
