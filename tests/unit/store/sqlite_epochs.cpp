#include "store/common/epoch.hpp"
#include "store/sqlite/epochs.hpp"
#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

using streamld::store::is_renewed;
using streamld::store::sqlite::connection;
using streamld::store::sqlite::life_of;
using streamld::store::sqlite::patience;
using streamld::store::sqlite::renew_epochs;
using streamld::tests::plain_sqlite;
using streamld::tests::store_fixture;
using streamld::tests::temp_dir;

namespace {

struct restored_store {
    restored_store() {
        store_fixture store(path);
        store.publish("a", "1");
        store.publish("b", "1");
    }

    [[nodiscard]] std::string epoch_of(const std::string& stream) const {
        return plain_sqlite(path).value(
            "SELECT epoch FROM streamld_stream WHERE name = '" + stream + "'"
        );
    }

    temp_dir directory;
    std::string path = directory.file("store.db");
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_sqlite_epochs, restored_store)

BOOST_AUTO_TEST_CASE(every_stream_gets_an_epoch_of_its_own) {
    const std::string before = epoch_of("a");
    connection db(path, patience{}, false);

    renew_epochs(db);

    BOOST_TEST(is_renewed(epoch_of("a")));
    BOOST_TEST(is_renewed(epoch_of("b")));
    BOOST_TEST(epoch_of("a").size() == before.size());
    BOOST_TEST(epoch_of("a") != before);
    BOOST_TEST(epoch_of("a") != epoch_of("b"));
}

BOOST_AUTO_TEST_CASE(rolled_back_with_the_callers_transaction) {
    const std::string before = epoch_of("a");
    connection db(path, patience{}, false);

    db.execute("BEGIN IMMEDIATE");
    renew_epochs(db);
    db.roll_back();

    BOOST_TEST(epoch_of("a") == before);
}

BOOST_AUTO_TEST_CASE(each_restore_begins_a_life_beyond_all_that_was_seen) {
    connection db(path, patience{}, false);

    BOOST_TEST(life_of(renew_epochs(db)) == 1);
    BOOST_TEST(life_of(renew_epochs(db)) == 2);
    const std::int64_t seen = std::int64_t{7} << 32;
    BOOST_TEST(life_of(renew_epochs(db, seen + 5)) == 8);
    BOOST_TEST(store_fixture(path).publish("a", "2") == 2);
}

BOOST_AUTO_TEST_SUITE_END()
