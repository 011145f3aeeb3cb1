// What the writer keeps in memory instead of reading it back, and how it drains the staging table.

#include "store/sqlite/append/staging_merge.hpp"
#include "store/sqlite/append/stream_cache.hpp"
#include "store/sqlite/read/event_table.hpp"
#include "store/sqlite/schema/schema.hpp"

#include <boost/test/unit_test.hpp>

namespace sqlite = streamld::store::sqlite;

namespace {

/// Streams s0 to s3 have one merged and one staged event each.
struct cached_database {
    static constexpr std::int64_t now = 1000;
    sqlite::connection db{":memory:", {}, true};
    sqlite::stream_cache cache{db};

    cached_database() {
        BOOST_TEST_REQUIRE(sqlite::prepare_schema(db, "memory").empty());
        db.execute("BEGIN");
        cache.begin(now * 1000);
        publish(4);
        publish(4);
    }

    void publish(int streams, std::size_t events = 1, const std::string& payload = "1") {
        streamld::store::checked_append append;
        append.request.events.assign(events, streamld::store::new_event(payload));
        for (int n = 0; n < streams; ++n) {
            const std::string name = "s" + std::to_string(n);
            sqlite::cached_stream* const found = cache.find(name);
            cache.add(found == nullptr ? cache.create(name) : *found, append);
        }
        cache.flush();
    }

    /// Marks the stream's newest staged row, to see where the merge takes the event from.
    bool merges_from_memory(const std::string& name) {
        sqlite::cached_stream& stream = *cache.find(name);
        constexpr const char* mark =
            "UPDATE streamld_staged_event SET payload = '0' WHERE slot = ?1";
        BOOST_TEST_REQUIRE(db.run(mark, stream.row.last_staged) == 1);
        cache.merge(stream);
        const std::int64_t id = stream.row.event_id(stream.head());
        return db.first<std::string>("SELECT payload FROM streamld_event WHERE id = ?1", id)
                   .value() != "0";
    }

    bool drain_leaves_rows(std::int64_t events, std::int64_t at) {
        const auto merge = [this](const std::string& name) { cache.merge(*cache.find(name)); };
        return sqlite::drain_staging(db, events, at, cache.limits(), merge).has_value();
    }

    std::int64_t rows_in(const std::string& table) {
        return db.integer_of("SELECT count(*) FROM " + table);
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(store_sqlite_stream_cache, cached_database)

BOOST_AUTO_TEST_CASE(only_the_first_merge_after_a_clear_reads_the_table) {
    BOOST_TEST(merges_from_memory("s0"));

    cache.clear();
    publish(4);
    BOOST_TEST(!merges_from_memory("s1"));

    publish(4);
    BOOST_TEST(merges_from_memory("s1"));
}

BOOST_AUTO_TEST_CASE(streams_beyond_the_memory_limit_read_the_table_until_others_are_merged) {
    constexpr std::size_t events = sqlite::staged_commit_events_max;
    constexpr std::size_t bytes = sqlite::staged_payload_bytes_max;
    constexpr int streams = sqlite::staged_copies_bytes_max / events / bytes;
    const std::string last = "s" + std::to_string(streams - 1);
    publish(streams);

    publish(streams, events, std::string(bytes, '1'));
    BOOST_TEST(!merges_from_memory(last));
    for (int n = 0; n < 5; ++n)
        BOOST_TEST(merges_from_memory("s" + std::to_string(n)));

    publish(4, events, std::string(bytes, '1'));
    BOOST_TEST(merges_from_memory("s3"));
}

BOOST_AUTO_TEST_CASE(journal_positions_continue_after_a_deletion_and_after_a_rollback) {
    cache.delete_stream("s3");
    publish(1);
    BOOST_TEST(cache.find("s0")->row.last_position == 10);

    db.execute("ROLLBACK");
    cache.clear();
    publish(1);
    BOOST_TEST(cache.find("s0")->row.last_position == 1);
}

BOOST_AUTO_TEST_CASE(streams_of_one_flush_keep_their_own_time_and_closed_state) {
    streamld::store::checked_append event;
    event.request.events.emplace_back("1");
    streamld::store::checked_append close;
    close.request.closes = true;
    cache.begin((now + 1) * 1000);

    for (const char* name : {"s0", "s1"})
        cache.add(*cache.find(name), event);
    for (const char* name : {"s1", "s2"})
        cache.add(*cache.find(name), close);
    cache.add(*cache.find("s3"), event);
    cache.flush();

    constexpr const char* states =
        "SELECT group_concat(last_published_at || ':' || is_closed) FROM streamld_stream";
    BOOST_TEST(db.text_of(states) == "1001:0,1001:1,1000:1,1001:0");
    BOOST_TEST(rows_in("streamld_journal WHERE kind = 1") == 2);
}

BOOST_AUTO_TEST_CASE(unexpected_journal_row_fails_the_transaction) {
    db.execute("INSERT INTO streamld_publish (stream, payload) VALUES ('other', '1')");

    BOOST_CHECK_THROW(publish(1), sqlite::storage_fault);
}

BOOST_AUTO_TEST_CASE(drain_removes_the_excess_rows_in_steps_and_the_others_when_they_are_old) {
    for (int round = 0; round < 5; ++round)
        publish(1030, 16);
    const std::int64_t events = 8 + 5 * 1030 * 16;

    BOOST_TEST(drain_leaves_rows(10, now));
    BOOST_TEST(rows_in("streamld_staged_event") > sqlite::staged_rows_target);
    BOOST_TEST(drain_leaves_rows(events, now));
    BOOST_TEST(rows_in("streamld_staged_event") == sqlite::staged_rows_target);
    BOOST_TEST(!drain_leaves_rows(2 * events, now + sqlite::staged_seconds_max));
    BOOST_TEST(rows_in("streamld_staged_event") == 0);
    BOOST_TEST(rows_in("streamld_event") == events);
}

BOOST_AUTO_TEST_CASE(limits_grow_with_the_streams_that_stage_until_staging_stops) {
    constexpr int streams = 30'000;
    publish(streams);
    BOOST_TEST(cache.limits().rows() == sqlite::staged_rows_target);
    publish(streams, 4);
    const std::int64_t rows = rows_in("streamld_staged_event");

    BOOST_TEST(cache.limits().rows() == 5 * streams);
    BOOST_TEST(drain_leaves_rows(rows, now + sqlite::staged_seconds_max));
    BOOST_TEST(rows_in("streamld_staged_event") == rows);

    cache.begin((now + sqlite::staged_seconds_max) * 1000);
    BOOST_TEST(!drain_leaves_rows(2 * rows, now + sqlite::staged_seconds_max));
    BOOST_TEST(rows_in("streamld_event") == 8 + 5 * streams);
    cache.begin(now * 1000);
    BOOST_TEST(cache.limits().streams == 0);
}

BOOST_AUTO_TEST_CASE(due_stream_is_merged_with_its_neighbors_that_have_few_staged_events) {
    publish(200);
    publish(200);
    streamld::store::checked_append many;
    many.request.events.assign(sqlite::staged_few_events, streamld::store::new_event("1"));
    cache.add(*cache.find("s9"), many);
    cache.flush();

    BOOST_TEST(drain_leaves_rows(1, now + sqlite::staged_seconds_max));

    constexpr const char* unmerged =
        "SELECT group_concat(name) FROM streamld_stream WHERE staged_count AND id <= 64";
    BOOST_TEST(db.text_of(unmerged) == "s9,s63");
    BOOST_TEST(rows_in("streamld_stream WHERE staged_count") == 1 + 200 - 63);
}

BOOST_AUTO_TEST_CASE(full_cache_evicts_single_streams_and_keeps_the_active_ones) {
    cache.set_size(1500 * sqlite::stream_cache::bytes_per_stream);
    streamld::store::checked_append event;
    event.request.events.emplace_back("1");

    for (int round = 0; round < 300; ++round) {
        cache.begin(now * 1000);
        BOOST_TEST_REQUIRE(cache.size() == std::min(4U + 10 * round, 1001U));
        cache.find("s0");
        for (int n = 0; n < 10; ++n)
            cache.add(cache.create("new" + std::to_string(10 * round + n)), event);
        cache.flush();
    }

    BOOST_TEST(cache.limits().streams == 1);
    BOOST_TEST(merges_from_memory("s0"));
    BOOST_TEST(!merges_from_memory("s1"));
    BOOST_TEST(cache.find("s1")->head() == 2);
}

BOOST_AUTO_TEST_SUITE_END()
