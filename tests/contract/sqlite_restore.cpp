// engines: sqlite

// A copy that somebody puts back into the store while engines use it.

#include "store/common/epoch.hpp"
#include "store/sqlite/epochs.hpp"
#include "support/commands.hpp"
#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::is_renewed;
using streamld::store::sqlite::connection;
using streamld::store::sqlite::patience;
using streamld::store::sqlite::renew_epochs;
using streamld::tests::needs_command;
using streamld::tests::plain_sqlite;
using streamld::tests::run_command;
using streamld::tests::store_fixture;
using streamld::tests::temp_dir;

namespace {

struct copied_store {
    copied_store() {
        store.publish_many("a", 5);
        plain_sqlite(path).run("VACUUM INTO '" + copy + "'");
        store.publish_many("a", 5);
    }

    void put_copy_back() const {
        const auto restored =
            run_command("sqlite3 -cmd '.timeout 5000' '" + path + "' '.restore " + copy + "'");
        BOOST_TEST_REQUIRE(restored.status == 0, restored.output);
    }

    static bool is_told(const store_fixture& whom) {
        return whom.observer.wait(std::chrono::seconds(20), [&] {
            return whom.observer.restores() > 0;
        });
    }

    std::string epoch() { return store.info("a")->bounds.epoch; }

    temp_dir directory;
    std::string path = directory.file("store.db");
    std::string copy = directory.file("copy.db");
    store_fixture store{"sqlite:" + path};
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_restore, copied_store)

BOOST_AUTO_TEST_CASE(
    older_copy_gives_every_stream_a_new_epoch, *needs_command("sqlite3 -version")
) {
    put_copy_back();

    BOOST_TEST(is_told(store));
    BOOST_TEST(is_renewed(epoch()));
    BOOST_TEST(store.publish("a", "6") == 6);
    BOOST_TEST(store.observer.restores() == 1U);
}

BOOST_AUTO_TEST_CASE(
    publish_right_behind_a_restore_is_of_the_new_epoch, *needs_command("sqlite3 -version")
) {
    put_copy_back();

    BOOST_TEST(store.publish("a", "6") == 6);

    BOOST_TEST(store.observer.restores() == 1U);
    BOOST_TEST(is_renewed(epoch()));
}

BOOST_AUTO_TEST_CASE(
    restore_is_detected_if_a_user_has_a_trigger, *needs_command("sqlite3 -version")
) {
    copy = directory.file("with_trigger.db");
    plain_sqlite(path).run("CREATE TRIGGER own AFTER INSERT ON streamld_event BEGIN SELECT 1; END");
    plain_sqlite(path).run("VACUUM INTO '" + copy + "'");
    store.publish("a", "11");
    put_copy_back();

    BOOST_TEST(store.publish("a", "11") == 11);
    BOOST_TEST(is_renewed(epoch()));
}

BOOST_AUTO_TEST_CASE(copy_that_went_on_by_itself_is_noticed, *needs_command("sqlite3 -version")) {
    {
        plain_sqlite elsewhere(copy);
        for (int i = 0; i < 20; ++i)
            elsewhere.run("INSERT INTO streamld_publish (stream, payload) VALUES ('a', '1')");
        elsewhere.run("UPDATE streamld_event SET created_at = created_at + 60");
    }

    put_copy_back();

    BOOST_TEST(is_told(store));
    BOOST_TEST(is_renewed(epoch()));
    BOOST_TEST(store.publish("a", "26") == 26);
}

BOOST_AUTO_TEST_CASE(
    engines_that_share_the_file_renew_once_and_are_told_once, *needs_command("sqlite3 -version")
) {
    store_fixture other("sqlite:" + path);

    put_copy_back();
    BOOST_TEST(is_told(store));
    BOOST_TEST(is_told(other));
    const std::string renewed = epoch();
    store.publish("a", "6");
    other.publish("a", "7");

    BOOST_TEST(epoch() == renewed);
    BOOST_TEST(store.observer.restores() == 1U);
    BOOST_TEST(other.observer.restores() == 1U);
}

BOOST_AUTO_TEST_CASE(epochs_that_another_program_renewed_are_noticed) {
    connection other(path, patience{}, false);
    renew_epochs(other);
    const std::string renewed = epoch();

    BOOST_TEST(is_told(store));
    BOOST_TEST(store.publish("a", "11") == 11);

    BOOST_TEST(epoch() == renewed);
    BOOST_TEST(store.observer.restores() == 1U);
}

BOOST_AUTO_TEST_CASE(what_others_do_to_the_file_is_no_restore) {
    const std::string before = epoch();
    plain_sqlite client(path);
    client.run("CREATE TABLE theirs (x); INSERT INTO theirs VALUES (1)");
    client.run("INSERT INTO streamld_publish (stream, payload) VALUES ('b', '1')");
    store.trim("a", 10);
    client.run("VACUUM");
    store.publish("a", "11");
    client.run("INSERT INTO streamld_publish (stream, payload) VALUES ('a', '12')");

    const bool is_heard = store.observer.wait(std::chrono::seconds(20), [&] {
        return store.observer.grown_head("a") == 12;
    });

    BOOST_TEST(is_heard);
    BOOST_TEST(store.observer.restores() == 0U);
    BOOST_TEST(epoch() == before);
}

BOOST_AUTO_TEST_SUITE_END()
