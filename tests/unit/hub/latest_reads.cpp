#include "hub/reads/latest_reads.hpp"

#include "store/open/open_store.hpp"
#include "support/gateway/shard_loop.hpp"
#include "support/temp_dir.hpp"

#include <boost/test/unit_test.hpp>

namespace store = streamld::store;
using boost::asio::awaitable;

namespace {

struct keyed_log {
    streamld::tests::temp_dir folder;
    streamld::tests::shard_loop shard;
    std::unique_ptr<store::backend> engine =
        store::open_engine(folder.file("keys.db"), {}, nullptr);
    store::deadline_t deadline = std::chrono::steady_clock::now() + std::chrono::minutes{1};
    streamld::hub_limits limits{.page_events_max = 4}; // No table counts as small.
    streamld::read_queue queue{*engine, shard.shard_turn, shard.counters, limits};
    std::vector<store::offset_t> got;

    ~keyed_log() {
        shard.run(queue.close());
        shard.run(engine->close());
    }

    /// An event for each letter, which is its key; a dot has none.
    awaitable<void> publish(std::string keys) {
        store::append_request request;
        request.stream = "s";
        for (const char key : keys) {
            store::new_event& event = request.events.emplace_back("1");
            if (key != '.') event.key.emplace(1, key);
        }
        co_await engine->append(std::move(request), deadline);
    }

    awaitable<void> read_all(streamld::latest_reads& from, store::read_request request) {
        got.clear();
        while (request.after < request.through) {
            auto reading = from.read(request);
            const store::event_page page = co_await std::move(reading);
            for (const store::event_view& event : page.events)
                got.push_back(event.offset);
            request.after = page.scanned;
        }
    }
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(hub_latest_reads, keyed_log)

BOOST_AUTO_TEST_CASE(findings_and_pages_of_any_size_join_without_a_seam) {
    shard.run(publish("abc.adeef..abc"));
    const std::vector<store::offset_t> newest{2, 3, 5, 6, 8, 9};

    for (std::size_t found_at_once = 1; found_at_once <= 7; ++found_at_once) {
        streamld::latest_reads reads{queue, limits, found_at_once};
        for (std::size_t size = 1; size <= 7; ++size) {
            shard.run(read_all(reads, {.stream = "s", .through = 11, .events_max = size}));
            BOOST_TEST(got == newest, boost::test_tools::per_element());
            shard.run(read_all(reads, {.stream = "s", .through = 11, .bytes_max = size}));
            BOOST_TEST(got == newest, boost::test_tools::per_element());
        }
    }
}

BOOST_AUTO_TEST_CASE(conflated_pages_continue_one_search_although_the_head_moves) {
    shard.run(publish("abcdef"));
    streamld::latest_reads reads{queue, limits};
    const auto page_after = [&](store::offset_t after) {
        const store::read_request request{.stream = "s", .after = after, .events_max = 2};
        std::string keys;
        const auto read = [&]() -> awaitable<void> {
            const store::event_page page = co_await reads.read(request, true);
            for (const store::event_view& event : page.events)
                keys += event.key;
        };
        shard.run(read());
        return keys;
    };
    BOOST_TEST(page_after(0) == "ab");

    shard.run(publish("ce"));

    BOOST_TEST(page_after(2) == "cd"); // A new search would have skipped the older `c`.
    BOOST_TEST(page_after(4) == "fc");
}

BOOST_AUTO_TEST_CASE(an_extended_index_gives_the_table_as_of_each_head) {
    const std::string keys = "abcdefgha.ziaabz";
    shard.run(publish(keys));
    streamld::latest_reads reads{queue, limits};

    for (const store::offset_t head : {8, 9, 16, 13, 14, 8, 11}) {
        std::vector<store::offset_t> newest;
        for (std::size_t i = 0; std::cmp_less(i, head); ++i)
            if (keys[i] != '.' && std::cmp_greater_equal(keys.find(keys[i], i + 1), head))
                newest.push_back(static_cast<store::offset_t>(i) + 1);
        shard.run(read_all(reads, {.stream = "s", .through = head, .events_max = 3}));
        BOOST_TEST(got == newest, boost::test_tools::per_element());
    }
}

BOOST_AUTO_TEST_CASE(cached_rows_do_not_outlive_a_trim_that_nobody_reported) {
    shard.run(publish("abcdefc"));
    streamld::latest_reads reads{queue, limits};
    const auto read_after = [&](const store::trim_request& request) {
        const auto trim = [&]() -> awaitable<void> { co_await engine->trim(request, deadline); };
        shard.run(trim());
        shard.run(read_all(reads, {.stream = "s", .through = 6}));
        return got;
    };
    using numbers = std::vector<store::offset_t>;

    BOOST_TEST(read_after({.stream = "s", .through = 1}) == (numbers{2, 3, 4, 5, 6}));
    BOOST_TEST(
        read_after({.stream = "s", .through = 7, .keep_latest = true}) == (numbers{2, 4, 5, 6})
    );
    BOOST_TEST(read_after({.stream = "s", .through = 4}) == (numbers{5, 6}));
}

BOOST_AUTO_TEST_SUITE_END()
