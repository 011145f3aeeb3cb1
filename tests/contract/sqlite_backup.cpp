// engines: sqlite

// Copies of a file that others write to, and take into account, while they are made.

#include "store/open/maintenance.hpp"
#include "support/plain_sqlite.hpp"
#include "support/store_fixture.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/data/monomorphic/generators/xrange.hpp>
#include <boost/test/data/test_case.hpp>
#include <boost/test/unit_test.hpp>

#include <filesystem>
#include <random>
#include <utility>

using streamld::store::job_progress;
using streamld::store::offset_t;
using streamld::tests::plain_sqlite;
using streamld::tests::store_fixture;
using streamld::tests::temp_dir;

namespace {

/// Several of the pieces in which a copy is made. Nobody but the test makes checkpoints.
struct copied_store {
    copied_store() {
        store_fixture filled("sqlite:" + path);
        for (int i = 0; i < 4; ++i)
            filled.publish("a", large);
    }

    void publish() {
        client.run("INSERT INTO streamld_publish (stream, payload) VALUES ('a', '" + large + "')");
        ++head;
    }

    void checkpoint(const std::string& kind) { client.run("PRAGMA wal_checkpoint(" + kind + ")"); }

    /// Makes a copy; `meanwhile` is called between its pieces. The head that the copy has.
    template <class Meanwhile>
    offset_t copy(Meanwhile meanwhile) {
        const std::string file = directory.file("copy.db");
        streamld::store::backup_options options;
        options.may_replace = true;
        options.watch = [&](const job_progress& /*now*/) {
            meanwhile();
            return true;
        };
        streamld::store::back_up("sqlite:" + path, file, std::move(options));
        BOOST_TEST(streamld::store::verify("sqlite:" + file).is_whole());
        BOOST_TEST(!std::filesystem::exists(file + "-wal"));
        plain_sqlite reader(file);
        return std::stoll(reader.value("SELECT head FROM streamld_stream WHERE name = 'a'"));
    }

    const std::string large = '"' + std::string(700'000, 'x') + '"';
    temp_dir directory;
    std::string path = directory.file("store.db");
    offset_t head = 4;
    plain_sqlite client{path};
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(contract_sqlite_backup, copied_store)

BOOST_AUTO_TEST_CASE(copy_of_a_store_whose_log_begins_anew_is_whole) {
    checkpoint("TRUNCATE");

    const offset_t copied = copy([&] {
        publish();
        checkpoint("PASSIVE");
    });

    BOOST_TEST(copied >= 4);
    BOOST_TEST(copied <= head);
}

BOOST_AUTO_TEST_CASE(copy_has_what_stands_in_the_log_alone) {
    client.run("PRAGMA wal_autocheckpoint = 0");
    publish();

    BOOST_TEST(copy([] {}) == head);
}

// Each copy makes the store larger, and so the next one longer: hence several stores.
BOOST_DATA_TEST_CASE(
    copies_beside_random_commits_and_checkpoints_are_whole, boost::unit_test::data::xrange(6U), seed
) {
    std::mt19937 random(seed);
    const std::vector<std::string> kinds{"PASSIVE", "RESTART", "TRUNCATE"};
    client.run("PRAGMA busy_timeout = 0; PRAGMA wal_autocheckpoint = 0");
    const auto act = [&] {
        const auto choice = random() % 5;
        if (choice < kinds.size())
            checkpoint(kinds[choice]);
        else
            publish();
    };
    for (int round = 0; round < 4; ++round) {
        for (int i = 0; i < 3; ++i)
            act();
        const offset_t before = head;

        const offset_t copied = copy(act);

        BOOST_TEST(copied >= before);
        BOOST_TEST(copied <= head);
    }
}

BOOST_AUTO_TEST_SUITE_END()
