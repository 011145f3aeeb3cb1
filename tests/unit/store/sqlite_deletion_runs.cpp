#include "store/sqlite/read/deletion_runs.hpp"
#include "store/sqlite/read/journal_table.hpp"
#include "store/sqlite/schema/schema.hpp"

#include <boost/test/unit_test.hpp>

#include <array>
#include <random>

namespace {

namespace sqlite = streamld::store::sqlite;

struct journal_with_deletions : sqlite::reference_schema {
    void publish(const std::string& stream) {
        db.run("INSERT INTO streamld_publish (stream, payload) VALUES (?1, '1')", stream);
    }

    void remove(const std::string& stream) {
        db.run("INSERT INTO streamld_delete (stream) VALUES (?1)", stream);
    }

    void expire_jobs(unsigned first, unsigned count) {
        for (unsigned job = first; job < first + count; ++job) {
            publish("job." + std::to_string(job));
            remove("job." + std::to_string(job));
        }
    }

    std::int64_t run_count() {
        return db.integer_of("SELECT count(*) FROM streamld_meta WHERE key GLOB 'deletion_run.*'");
    }

    std::vector<std::int64_t>
    event_positions(streamld::store::journal_request request, bool with_deletions) {
        request.wants_deletions = with_deletions;
        std::vector<std::int64_t> positions;
        for (;;) {
            const auto page = sqlite::read_journal(db, request);
            for (const auto& entry : page.entries)
                if (entry.kind != streamld::store::journal_kind::deletion)
                    positions.push_back(entry.position);
            if (page.scanned >= page.head) return positions;
            request.after = page.scanned;
        }
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_sqlite_deletion_runs, journal_with_deletions)

BOOST_AUTO_TEST_CASE(tiny_sweeps_record_runs_and_merge_them_when_the_row_between_dies) {
    expire_jobs(0, 100);
    publish("between");
    expire_jobs(100, 100);
    std::int64_t position = 0;
    for (int step = 0; step < 150; ++step)
        position = sqlite::sweep_journal(db, position, 3, false);
    BOOST_TEST(run_count() == 2);

    remove("between");
    sqlite::sweep_journal(db, 0, 30, false);

    const auto run = sqlite::next_deletion_run(db, 0).value_or(sqlite::position_range{});
    BOOST_TEST(run.after == 0);
    BOOST_TEST(run.through == 402);
}

BOOST_AUTO_TEST_CASE(reused_names_leave_neither_rows_nor_runs) {
    for (int round = 0; round < 5; ++round) {
        expire_jobs(0, 80);
        publish("kept");
        sqlite::sweep_journal(db, 0, 1000, true);
    }

    BOOST_TEST(db.integer_of("SELECT count(*) FROM streamld_journal") == 85);
    BOOST_TEST(run_count() == 1);
}

BOOST_AUTO_TEST_CASE(runs_never_hide_an_event) {
    std::mt19937 random(87);
    const auto below = [&](unsigned limit) { return static_cast<unsigned>(random() % limit); };
    std::array<std::int64_t, 2> cursors{};
    for (unsigned step = 0; step < 60; ++step) {
        const unsigned first = below(3000);
        expire_jobs(first, below(120));
        publish("job.live" + std::to_string(below(10)));
        if (below(3) == 0) remove("job.live" + std::to_string(below(10)));
        std::int64_t& cursor = cursors.at(step % 2);
        cursor = sqlite::sweep_journal(db, cursor, 1 + below(900), step % 2 == 0);

        const streamld::store::journal_request request{
            below(step * 100 + 1), "job.", 1 + below(40)};
        BOOST_TEST(event_positions(request, false) == event_positions(request, true));
    }
    BOOST_TEST(run_count() > 2);
}

BOOST_AUTO_TEST_SUITE_END()
