#include "hub/stream/stream_subscription.hpp"

#include "support/gateway/subscription_fixture.hpp"

#include <boost/test/unit_test.hpp>

using streamld::ending;
using streamld::offset_t;
using streamld::open_request;
using streamld::opening;
using streamld::wire_format;
using streamld::store::start_point;
using streamld::tests::reading;
using streamld::tests::subscription_fixture;

namespace {

/// Drives a subscription as a resident's work() does.
struct advanced_fixture : subscription_fixture {
    boost::asio::awaitable<void> open_only(reading& one, offset_t after) {
        start_point at;
        at.kind = streamld::store::start_kind::after;
        at.value = after;
        const streamld::open_request request{"s", std::move(at)};
        one.found = co_await open_stream(hub, request);
        one.from.emplace(hub, std::move(*one.found), one.to, streamld::transport::websocket);
    }

    std::optional<ending> advance(reading& one) {
        std::optional<std::optional<ending>> outcome;
        shard.children.spawn("advance", note_advance(one, outcome));
        BOOST_TEST(shard.until([&] { return outcome.has_value(); }));
        return outcome.value_or(std::nullopt);
    }

    static boost::asio::awaitable<void>
    note_advance(reading& one, std::optional<std::optional<ending>>& outcome) {
        const std::optional<ending> ended = co_await one.from->advance();
        outcome.emplace(ended);
    }

    static boost::asio::awaitable<void> wait_for_wake(reading& one, bool& was_woken) {
        co_await one.from->wake().wait();
        was_woken = true;
    }
};

struct small_tails_fixture : subscription_fixture {
    small_tails_fixture() : subscription_fixture(small_tails()) {}
};

} // namespace

BOOST_FIXTURE_TEST_SUITE(hub_stream_subscription, advanced_fixture)

BOOST_AUTO_TEST_CASE(history_then_live_is_one_dense_run) {
    commit(10);
    reading& one = start_after(0);
    expect(one, 1, 10);

    commit(3);
    commit(1);

    expect(one, 1, 14);
    BOOST_TEST(one.to.caught_up_at.value() == 10);
}

BOOST_AUTO_TEST_CASE(a_commit_while_the_page_is_being_read_is_neither_lost_nor_repeated) {
    commit(6);
    reading& one = start_after(0);
    engine.hold_reads();
    BOOST_TEST(shard.until([this] { return engine.held_reads() > 0; }));

    commit(5);
    shard.settle();
    engine.let_go();

    expect(one, 1, 11);
}

BOOST_AUTO_TEST_CASE(a_live_tail_begins_at_the_head) {
    commit(5);
    reading& one = start(start_point{});
    BOOST_TEST(shard.until([&] { return one.to.caught_up_at.has_value(); }));

    commit(2);

    expect(one, 6, 7);
}

BOOST_AUTO_TEST_CASE(a_stream_may_come_into_being_under_a_subscription) {
    reading& one = start(start_point{});
    BOOST_TEST(shard.until([&] { return one.to.caught_up_at.has_value(); }));

    commit(3);

    expect(one, 1, 3);
}

BOOST_AUTO_TEST_CASE(a_foreign_commit_is_read_from_the_store_once_for_all) {
    commit(2);
    for (int i = 0; i < 50; ++i)
        start_after(2);
    BOOST_TEST(shard.until([this] { return readers.back().to.caught_up_at.has_value(); }));
    const std::size_t before = engine.page_reads;

    commit_elsewhere(3);

    for (reading& one : readers)
        expect(one, 3, 5);
    BOOST_TEST(engine.page_reads - before == 1U);
}

BOOST_AUTO_TEST_CASE(a_foreign_commit_that_comes_with_its_events_is_not_read) {
    commit(2);
    for (int i = 0; i < 5; ++i)
        start_after(2);
    BOOST_TEST(shard.until([this] { return readers.back().to.caught_up_at.has_value(); }));
    const std::size_t before = engine.page_reads;

    commit_elsewhere_at_hand(3, 3);
    for (reading& one : readers)
        expect(one, 3, 5);
    commit_elsewhere_at_hand(1, 4); // Some of them are known.
    for (reading& one : readers)
        expect(one, 3, 6);
    commit(1);
    for (reading& one : readers)
        expect(one, 3, 7);
    BOOST_TEST(engine.page_reads == before);

    commit_elsewhere_at_hand(3, 2); // One of them is not at hand.
    for (reading& one : readers)
        expect(one, 3, 10);
    BOOST_TEST(engine.page_reads - before == 1U);
}

BOOST_AUTO_TEST_CASE(a_missed_notice_is_mended_by_the_next_one) {
    reading& one = start_after(0);
    commit(1);
    expect(one, 1, 1);

    engine.append_silently("s", 4); // Nobody is told of 2..5.
    commit(1);

    expect(one, 1, 6);
}

BOOST_AUTO_TEST_CASE(many_readers_behind_share_the_reads) {
    commit(40);
    for (int i = 0; i < 100; ++i)
        start_after(i % 10);
    BOOST_TEST(shard.until([this] { return readers.back().to.caught_up_at.has_value(); }));

    for (std::size_t i = 0; i < readers.size(); ++i)
        expect(readers[i], static_cast<offset_t>(i % 10) + 1, 40);
    // Ten starts of pages of four events each would be 100 reads even when shared; the tail takes
    // in what touches it.
    BOOST_TEST(engine.page_reads <= 100U);
    // Who begins before the tail asks for the bounds; all others find them known.
    BOOST_TEST(engine.info_reads <= 20U);
}

BOOST_AUTO_TEST_CASE(a_start_that_another_process_trimmed_is_judged_before_anything_is_given) {
    commit(10);
    reading& live = start(start_point{});
    BOOST_TEST(shard.until([&] { return live.to.caught_up_at.has_value(); }));

    engine.logs["s"].horizon = 5; // Nobody is told.
    reading& late = start_after(2);

    BOOST_TEST(shard.until([&] { return late.found.has_value(); }));
    BOOST_TEST((late.found->gap.value().reason == streamld::store::verdict::trimmed));
    BOOST_TEST(late.to.got.empty());
}

BOOST_AUTO_TEST_CASE(one_that_is_advanced_when_woken_gets_live_events_without) {
    commit(5);
    reading one;
    bool was_woken = false;
    shard.children.spawn("opening", open_only(one, 0));
    BOOST_TEST(shard.until([&] { return one.from.has_value(); }));

    const auto first = advance(one);
    BOOST_TEST(!first.has_value());
    expect(one, 1, 5);
    shard.children.spawn("waiter", wait_for_wake(one, was_woken));
    commit(3);

    expect(one, 1, 8);
    BOOST_TEST(!was_woken); // Nobody was woken.
    one.from->stop(ending::client_left);
    BOOST_TEST(shard.until([&] { return was_woken; }));
    BOOST_TEST((advance(one) == ending::client_left));
}

BOOST_AUTO_TEST_CASE(a_page_has_a_commit_whole_however_many_reads_it_takes) {
    open_request options;
    options.kind = streamld::read_kind::long_poll;
    reading& waiting = start_after(0, options);
    BOOST_TEST(shard.until([&] { return waiting.to.caught_up_at.has_value(); }));

    commit_elsewhere(11);
    reading& late = start_after(3, options);

    expect(waiting, 1, 11);
    expect(late, 4, 11);
    BOOST_TEST(shard.until([&] { return waiting.ended && late.ended; }));
    BOOST_TEST((waiting.ended == ending::finished && late.ended == ending::finished));
}

BOOST_AUTO_TEST_CASE(a_slow_reader_takes_up_again_from_the_log) {
    reading& slow = start_after(0);
    reading& fast = start_after(0);
    slow.to.is_slow = true;
    commit(1);
    expect(slow, 1, 1);

    for (int i = 0; i < 100; ++i) {
        commit(1);
        shard.settle();
    }
    expect(fast, 1, 101);
    BOOST_TEST(slow.to.got.size() == 1U);
    slow.to.is_slow = false;
    slow.to.resume();

    expect(slow, 1, 101);
}

BOOST_FIXTURE_TEST_CASE(trimmed_while_it_lagged_it_is_told_once, small_tails_fixture) {
    reading& slow = start_after(0);
    slow.to.is_slow = true;
    commit(1);
    expect(slow, 1, 1);

    // Its place leaves the tail's memory, and the log.
    for (int i = 0; i < 50; ++i)
        commit(1);
    shard.settle();
    engine.logs["s"].horizon = 30;
    hub.follower.on_trim("s", 30);
    slow.to.is_slow = false;
    slow.to.resume();

    BOOST_TEST(shard.until([&] { return slow.ended.has_value(); }));
    BOOST_TEST((slow.ended == ending::gap));
    BOOST_TEST_REQUIRE(slow.to.told.has_value());
    BOOST_TEST((slow.to.told->reason == streamld::store::verdict::trimmed));
    BOOST_TEST(slow.to.told->bounds.oldest_available().value() == 31);
    expect(slow, 1, 1);
}

BOOST_AUTO_TEST_CASE(verdicts_come_before_any_frame) {
    commit(10);
    engine.logs["s"].horizon = 3;

    reading& trimmed = start_after(2);
    reading& edge = start_after(3);
    reading& ahead = start_after(11);
    open_request other;
    other.epoch = "ffffffffffffffff";
    reading& foreign = start_after(5, other);

    expect(edge, 4, 10);
    BOOST_TEST(shard.until([&] { return trimmed.found && ahead.found && foreign.found; }));
    BOOST_TEST((trimmed.found->gap.value().reason == streamld::store::verdict::trimmed));
    BOOST_TEST((ahead.found->gap.value().reason == streamld::store::verdict::ahead));
    BOOST_TEST((foreign.found->gap.value().reason == streamld::store::verdict::foreign));
    BOOST_TEST(ahead.found->bounds.head == 10);
}

BOOST_AUTO_TEST_CASE(what_looks_ahead_here_is_asked_of_the_store) {
    reading& here = start_after(0);
    commit(1);
    expect(here, 1, 1);
    engine.append_silently("s", 5); // Another gateway served these.

    reading& one = start_after(6);

    BOOST_TEST(shard.until([&] { return one.to.caught_up_at.has_value(); }));
    BOOST_TEST(one.found->bounds.head == 6);
    expect(here, 1, 6);
}

BOOST_AUTO_TEST_CASE(a_key_filters_history_and_live_alike) {
    commit(2, "a");
    commit(3, "b");
    commit(1, "a");
    open_request only_a;
    only_a.key = "a";
    reading& one = start_after(0, only_a);
    BOOST_TEST(shard.until([&] { return one.to.got.size() == 3; }));

    commit(1, "b");
    commit(2, "a");
    BOOST_TEST(shard.until([&] { return one.to.got.size() == 5; }));

    const std::vector<offset_t> wanted{1, 2, 6, 8, 9};
    BOOST_TEST(one.to.got == wanted, boost::test_tools::per_element());
    // The position moves without an event.
    commit(1, "b");
    BOOST_TEST(shard.until([&] { return one.to.scanned == 10; }));
}

BOOST_AUTO_TEST_CASE(a_range_ends_at_its_end_though_more_comes) {
    commit(10);
    open_request range;
    range.through = 7;
    range.kind = streamld::read_kind::range;
    reading& one = start_after(2, range);
    commit(5);

    expect(one, 3, 7);
    BOOST_TEST(shard.until([&] { return one.ended.has_value(); }));
    BOOST_TEST((*one.ended == ending::finished));
}

BOOST_AUTO_TEST_CASE(a_range_that_is_trimmed_while_it_is_read_ends_early) {
    commit(10);
    open_request range;
    range.through = 10;
    range.kind = streamld::read_kind::range;
    reading& one = start_after(0, range);
    one.to.is_slow = true;
    BOOST_TEST(shard.until([&] { return one.to.got.size() == 4; }));

    engine.logs["s"].horizon = 7;
    one.to.is_slow = false;
    one.to.resume();

    BOOST_TEST(shard.until([&] { return one.ended.has_value(); }));
    BOOST_TEST((one.ended == ending::gap));
    expect(one, 1, 4);
}

BOOST_AUTO_TEST_CASE(an_event_whose_row_is_gone_is_not_looked_for_without_end) {
    commit(2);
    reading& one = start_after(2);
    BOOST_TEST(shard.until([&] { return one.to.caught_up_at.has_value(); }));
    const std::size_t before = engine.page_reads;
    engine.logs["s"].deleted = 3;

    engine.append_silently("s", 1);
    group.look_at_all();
    shard.settle();

    BOOST_TEST(engine.page_reads - before == 1U);
}

BOOST_AUTO_TEST_CASE(a_drain_sends_what_is_known_then_ends) {
    commit(3);
    reading& one = start_after(3);
    BOOST_TEST(shard.until([&] { return one.to.caught_up_at.has_value(); }));
    commit(2);
    shard.settle();

    hub.begin_drain();

    BOOST_TEST(shard.until([&] { return one.ended.has_value(); }));
    BOOST_TEST((*one.ended == ending::shutdown));
    expect(one, 4, 5);
}

BOOST_AUTO_TEST_CASE(a_reader_that_leaves_ends) {
    commit(1);
    reading& one = start_after(0);
    expect(one, 1, 1);

    one.to.leave();

    BOOST_TEST(shard.until([&] { return one.ended.has_value(); }));
    BOOST_TEST((*one.ended == ending::client_left));
}

BOOST_AUTO_TEST_CASE(stopped_while_a_page_is_read_it_gives_nothing_more) {
    commit(5);
    reading& one = start_after(0);
    BOOST_TEST(shard.until([&] { return one.from.has_value(); }));
    engine.hold_reads();
    shard.settle();
    const std::size_t before = one.to.got.size();

    one.from->stop(ending::replaced);
    engine.let_go();

    BOOST_TEST(shard.until([&] { return one.ended.has_value(); }));
    BOOST_TEST((*one.ended == ending::replaced));
    BOOST_TEST(one.to.got.size() == before);
}

BOOST_AUTO_TEST_CASE(tails_stay_within_the_total_of_bytes) {
    streamld::hub_limits limits;
    limits.tail_bytes_max = 20'000;
    streamld::fanout other_group;
    streamld::hub tight{engine, other_group, shard.shard_turn, shard.counters, limits};
    {
        opening found;
        const auto open = [&]() -> boost::asio::awaitable<void> {
            const streamld::open_request live{"s"};
            found = co_await open_stream(tight, live);
        };
        shard.run(open());
        for (offset_t offset = 1; offset <= 200; ++offset) {
            streamld::block_builder builder{"s", "", wire_format{}};
            streamld::store::event_view event;
            event.offset = offset;
            const std::string payload(500, '1');
            event.payload = payload;
            builder.add(event);
            tight.follower.on_commit(builder.finish({}));
            BOOST_TEST(shard.counters.tail_bytes.load() <= limits.tail_bytes_max);
        }
        BOOST_TEST(found.tail->view().last == 200);
        BOOST_TEST(found.tail->view().first > 100);
    }
    shard.run(tight.close());
}

BOOST_AUTO_TEST_CASE(delivered_frames_are_kept_only_if_a_stream_has_several_readers) {
    reading& first = start_after(0);
    shard.settle();
    commit(3);
    expect(first, 1, 3);
    BOOST_TEST(shard.counters.tail_bytes.load() == 0U);

    reading& second = start_after(1);
    expect(second, 2, 3);
    commit(1);
    expect(first, 1, 4);
    expect(second, 2, 4);
    BOOST_TEST(shard.counters.tail_bytes.load() > 0U);
}

BOOST_AUTO_TEST_CASE(readers_a_page_behind_the_tail_share_one_read_and_ask_no_bounds) {
    engine.append_silently("s", 10);
    start_after(10);
    shard.settle();
    const auto reads_before = engine.info_reads + engine.page_reads;

    engine.hold_reads();
    auto& first = start_after(7);
    auto& second = start_after(7);
    shard.settle();
    engine.let_go();

    expect(first, 8, 10);
    expect(second, 8, 10);
    BOOST_TEST(engine.info_reads + engine.page_reads == reads_before + 1);
}

BOOST_AUTO_TEST_SUITE_END()
