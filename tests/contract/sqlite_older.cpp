// engines: sqlite

// Older copies that are restored into a running store, and copies that lack a table.

#include "contract/life_verbs.hpp"
#include "contract/sqlite_format_1.hpp"
#include "contract/sqlite_life_file.hpp"
#include "support/commands.hpp"

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_older, streamld::tests::life_file)

using namespace streamld::tests;
using namespace streamld::tests::life;
using streamld::store::errc;

static std::string first_release_in(const temp_dir& directory) {
    std::string path = directory.file("old.db");
    create_format_1(path, 0);
    plain_sqlite(path).run("INSERT INTO streamld_publish (stream, key, payload) "
                           "VALUES ('a', 'k', '1'), ('b', 'k', '1'), ('a', 'k', '2')");
    return path;
}

static void put_back(const std::string& copy, life_file& into) {
    const auto done =
        run_command("sqlite3 -cmd '.timeout 20000' '" + into.path + "' '.restore " + copy + "'");
    BOOST_TEST_REQUIRE(done.status == 0, done.output);
    into.store.loop.until([&] { return into.store.observer.restores() > 0; });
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

BOOST_AUTO_TEST_CASE(copy_that_lost_the_deleted_heads_is_refused) {
    store.publish("a", "1");
    store.close();

    client.run("DROP TABLE streamld_deleted");

    BOOST_TEST(fails_with(errc::foreign, [&] { store.open(); }));
}

BOOST_AUTO_TEST_SUITE_END()
