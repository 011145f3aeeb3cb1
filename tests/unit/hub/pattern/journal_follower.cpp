#include "hub/pattern/pattern_subscription.hpp"
#include "support/gateway/partial_reader.hpp"
#include "support/gateway/shard_loop.hpp"

#include <boost/test/unit_test.hpp>

namespace streamld::follower_tests {

constexpr const char* only_epoch = "00000000000000aa";

/// A store in memory that counts the events that are read. All events have the key "k".
struct journal_engine final : tests::partial_reader {
    std::vector<store::journal_entry> journal;
    std::map<std::string, std::deque<std::string>> payloads;
    std::map<std::string, int> events_read;
    int journal_reads = 0;
    std::function<void()> during_next_read;

    awaitable<store::journal_page>
    read_journal(store::journal_request request, deadline_t) override {
        ++journal_reads;
        store::journal_page page{only_epoch, std::ssize(journal), request.after};
        while (page.scanned < page.head && page.entries.size() < request.entries_max) {
            const auto& entry = journal.at(static_cast<std::size_t>(page.scanned++));
            const auto& names = request.wanted_streams;
            if (names.empty() ? entry.stream.starts_with(request.prefix)
                              : any_covers(names, entry.stream))
                page.entries.push_back(entry);
        }
        co_return page;
    }

    awaitable<store::event_page> read(store::read_request request, deadline_t) override {
        if (during_next_read) std::exchange(during_next_read, {})();
        const auto& stored = payloads.at(request.stream);
        store::event_page page{{true, only_epoch, std::ssize(stored)}, request.after};
        while (page.scanned < request.through && page.events.size() < request.events_max) {
            const std::string& payload = stored.at(static_cast<std::size_t>(page.scanned++));
            page.events.push_back({page.scanned, 0, payload, "k", store::default_content_type});
            ++events_read[request.stream];
        }
        co_return page;
    }

    awaitable<std::optional<store::stream_info>> info(std::string, deadline_t) override {
        throw std::logic_error("unexpected call");
    }

    awaitable<store::position>
    locate(std::string, store::start_point, std::string, deadline_t) override {
        throw std::logic_error("unexpected call");
    }
};

struct subscriber final : sink {
    std::vector<offset_t> sequences;
    bool is_stalled = false;
    std::optional<pattern_subscription> source;

    [[nodiscard]] bool is_ready() const noexcept override { return !is_stalled; }

    std::size_t items(const feed_block_ptr& block, std::size_t from, std::size_t to) override {
        const std::string member = "\"sequence\":";
        for (; from < to; ++from) {
            const std::string frame(block->bytes(from, from + 1));
            sequences.push_back(std::stoll(frame.substr(frame.find(member) + member.size())));
        }
        return to;
    }

    [[nodiscard]] bool has_exactly(offset_t count) const {
        offset_t last = 0;
        return std::ranges::all_of(sequences, [&last](offset_t n) { return n == ++last; }) &&
               last == count;
    }
};

struct test_shard {
    tests::shard_loop runner;
    hub parts;
    pattern_feeds feeds;
    bool is_blocked = false;

    test_shard(store::log_reader& engine, fanout& group, journal_follower& follower)
        : parts(
              engine,
              group,
              runner.shard_turn,
              runner.counters,
              {.tail_bytes_max = 65'536, .page_events_max = 4, .backlog_pages_max = 2}
          ),
          feeds(parts, follower) {}
};

/// Two shards. A page has four events, and the follower reads two pages of a backlog.
struct two_shards {
    journal_engine engine;
    fanout group;
    journal_follower follower{engine, group};
    test_shard first{engine, group, follower};
    test_shard second{engine, group, follower};
    std::deque<subscriber> subscribers;

    ~two_shards() {
        for (test_shard* const shard : {&first, &second})
            shard->runner.run(shard->parts.close());
        settle();
    }

    void settle() {
        for (std::size_t handlers = 1; handlers > 0;) {
            handlers = follower.loop().poll();
            for (test_shard* const shard : {&first, &second}) {
                shard->runner.loop.restart();
                if (!shard->is_blocked) handlers += shard->runner.loop.poll();
            }
        }
    }

    void
    commit(const std::string& stream, std::size_t count = 1, const std::string& payload = "1") {
        auto& stored = engine.payloads[stream];
        const offset_t after = std::ssize(stored);
        stored.insert(stored.end(), count, payload);
        engine.journal.push_back(
            {std::ssize(engine.journal) + 1, {}, stream, only_epoch, after, std::ssize(stored)}
        );
        group.grown({{stream, std::ssize(stored)}});
    }

    void publish(const std::string& stream, const std::string& payload = "1") {
        commit(stream, 1, payload);
        settle();
    }

    static boost::asio::awaitable<void>
    serve(test_shard& shard, subscriber& client, feed_key key, name_set_ptr granted) {
        const pattern_start at_head;
        pattern_opening start = co_await shard.feeds.reads().open(key, at_head);
        const pattern_options options{.granted = granted};
        client.source.emplace(shard.parts, std::move(start), client, options);
        co_await client.source->run();
    }

    subscriber& subscribe(test_shard& shard, const std::string& grant, view_options view = {}) {
        subscriber& client = subscribers.emplace_back();
        const feed_key key{name_pattern::of("t.*"), {framing::line}, std::move(view)};
        shard.runner.children.spawn(
            "subscriber", serve(shard, client, key, narrow_grant({grant}, "t.*"))
        );
        settle();
        BOOST_REQUIRE(client.source);
        return client;
    }
};

BOOST_FIXTURE_TEST_SUITE(hub_pattern_journal_follower, two_shards)

BOOST_AUTO_TEST_CASE(an_event_is_read_once_if_somebody_may_receive_it_and_otherwise_never) {
    const auto& by_name = subscribe(first, "t.a");
    const auto& by_wildcard = subscribe(second, "*.a");
    commit("t.b", 100);
    publish("t.a");

    BOOST_TEST(by_name.has_exactly(1));
    BOOST_TEST(by_wildcard.has_exactly(1));
    BOOST_TEST(engine.events_read["t.a"] == 1);
    BOOST_TEST(engine.events_read["t.b"] == 0);
}

BOOST_AUTO_TEST_CASE(a_new_grant_gets_the_events_of_a_round_that_did_not_know_it) {
    auto& client = subscribe(first, "t.a");
    commit("t.b");
    follower.loop().poll();
    client.source->set_grant({"t.b"});
    settle();
    publish("t.a");

    BOOST_TEST(client.has_exactly(1));
    BOOST_TEST(engine.events_read["t.a"] == 0);
}

BOOST_AUTO_TEST_CASE(a_bulk_load_is_left_to_its_subscriber_who_then_rejoins_the_feed) {
    const auto& neighbor = subscribe(first, "t.a");
    auto& importer = subscribe(first, "t.b");
    importer.is_stalled = true;
    commit("t.b", 100);
    publish("t.a");
    BOOST_TEST(neighbor.has_exactly(1));
    BOOST_TEST(engine.events_read["t.b"] == 8);

    importer.is_stalled = false;
    importer.source->wake().notify();
    settle();
    engine.events_read.clear();
    publish("t.b");
    BOOST_TEST(importer.has_exactly(101));
    BOOST_TEST(engine.events_read["t.b"] == 1);
}

BOOST_AUTO_TEST_CASE(subscribers_with_different_filters_share_their_reads_of_a_bulk_load) {
    const auto& ones = subscribe(first, "*", {.conditions = {{"", "1"}}});
    const auto& twos = subscribe(first, "*", {.conditions = {{"", "2"}}});
    commit("t.a", 100);
    settle();

    BOOST_TEST(ones.has_exactly(100));
    BOOST_TEST(twos.has_exactly(0));
    BOOST_TEST(engine.events_read["t.a"] == 100);
}

BOOST_AUTO_TEST_CASE(the_follower_skips_a_long_run_of_entries) {
    const auto& neighbor = subscribe(first, "t.a");
    engine.journal_reads = 0;
    for (int i = 0; i < 400; ++i)
        commit(i == 200 ? "t.a" : "t.b");
    publish("t.a");

    BOOST_TEST(neighbor.has_exactly(2));
    BOOST_TEST(engine.journal_reads == 2);
}

BOOST_AUTO_TEST_CASE(a_blocked_shard_delays_no_other_and_then_catches_up_in_the_store) {
    const auto& restricted = subscribe(first, "t.a");
    const auto& unrestricted = subscribe(first, "*");
    const auto& elsewhere = subscribe(second, "*");
    commit("t.a");
    first.is_blocked = true;
    for (offset_t n = 2; n <= 200; ++n) {
        publish("t.a");
        BOOST_REQUIRE(elsewhere.has_exactly(n));
    }
    BOOST_TEST(subscribe(second, "t.b").source->is_caught_up());
    BOOST_TEST(engine.events_read["t.a"] == 200);

    first.is_blocked = false;
    publish("t.a");
    BOOST_TEST(restricted.has_exactly(201));
    BOOST_TEST(unrestricted.has_exactly(201));
    BOOST_TEST(engine.events_read["t.a"] > 201);
}

BOOST_AUTO_TEST_CASE(a_removal_is_repeated_only_if_its_own_stream_had_unread_events) {
    auto& client = subscribe(first, "t.a", {.conditions = {{"", "1"}}, .sends_removals = true});
    publish("t.a", "0");
    publish("t.b");
    publish("t.a", "0");
    BOOST_TEST(client.has_exactly(1));

    client.source->set_grant({"t.b"});
    publish("t.a", "1");
    client.source->set_grant({"t.a"});
    publish("t.a", "0");
    BOOST_TEST(client.sequences == (std::vector<offset_t>{1, 4}));
}

// An older page could lack the signal for a trim that the second reader has already passed.
BOOST_AUTO_TEST_CASE(a_reader_never_gets_a_page_whose_read_began_before_it_asked) {
    std::vector<std::size_t> sizes;
    pattern_opening start;
    const auto open = [&]() -> boost::asio::awaitable<void> {
        const feed_key key{name_pattern::of("t.*")};
        const pattern_start at_head;
        start = co_await first.feeds.reads().open(key, at_head);
    };
    const auto read = [&]() -> boost::asio::awaitable<void> {
        auto reading = first.feeds.reads().catch_up(start.feed, start.from, {}, {});
        const feed_page page = co_await std::move(reading);
        sizes.push_back(page.block->items().size());
    };
    first.runner.children.spawn("open", open());
    settle();
    publish("t.a");
    engine.during_next_read = [&] {
        commit("t.a");
        first.runner.children.spawn("second reader", read());
    };
    first.runner.children.spawn("first reader", read());
    settle();

    BOOST_TEST(sizes == (std::vector<std::size_t>{1, 2}));
}

BOOST_AUTO_TEST_SUITE_END()

} // namespace streamld::follower_tests
