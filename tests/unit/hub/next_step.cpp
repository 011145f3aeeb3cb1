#include "hub/next_step.hpp"

#include <boost/test/unit_test.hpp>

#include <string_view>
#include <vector>

BOOST_AUTO_TEST_SUITE(hub_next_step)

using streamld::client_state;
using streamld::delivery_state;
using streamld::read_kind;
using streamld::step;
using enum streamld::next_item;
using enum streamld::staleness;

struct decision {
    std::string_view situation;
    delivery_state state;
    step expected;
};

void check_decisions(const std::vector<decision>& table) {
    for (const auto& [situation, state, expected] : table)
        BOOST_TEST((streamld::next_step(state) == expected), situation);
}

/// The client has been told that it has caught up.
delivery_state at_head(delivery_state state) {
    state.is_caught_up = state.has_sent_caught_up = true;
    return state;
}

delivery_state draining(delivery_state state) {
    state.is_draining = true;
    return state;
}

delivery_state long_poll_with_events(streamld::next_item item) {
    return {.kind = read_kind::long_poll, .item = item, .has_sent_items = true};
}

BOOST_AUTO_TEST_CASE(a_subscriber_follows_its_cursor) {
    check_decisions({
        {"behind the cache", {.item = stored}, step::read_store},
        {"in the cache", {.item = cached}, step::send_cached},
        {"reaches the head", {.is_caught_up = true}, step::signal_caught_up},
        {"cached items come first", {.item = cached, .is_caught_up = true}, step::send_cached},
        {"the head has moved on", {.item = stored, .is_caught_up = true}, step::signal_caught_up},
        {"idle", at_head({.has_sent_items = true}), step::wait_for_match},
        {"the hub is loading", at_head({.item = in_transit}), step::wait_for_match},
        {"falls behind", {.item = stored, .has_sent_caught_up = true}, step::read_store},
        {"deleted or restored", {.item = in_doubt}, step::read_store},
        {"closed", {.item = end_of_stream, .is_caught_up = true}, step::signal_caught_up},
        {"closed and caught up", at_head({.item = end_of_stream}), step::end_stream},
    });
}

BOOST_AUTO_TEST_CASE(a_client_that_is_not_ready_is_sent_nothing) {
    for (const auto item :
         {cached, stored, in_doubt, in_transit, none_yet, end_of_stream, end_of_range}) {
        for (const auto stale : {unchanged, became_stale, repair_committed, repair_delivered}) {
            const auto with = [&](client_state client) {
                return delivery_state{read_kind::live, client, item, stale, true};
            };
            check_decisions({
                {"slow", with(client_state::slow), step::wait_for_client},
                {"slow in a drain", draining(with(client_state::slow)), step::wait_for_client},
                {"suspended", with(client_state::suspended), step::wait_for_gate},
                {"satisfied", with(client_state::satisfied), step::finish},
                {"gone", with(client_state::gone), step::abort},
            });
        }
    }
}

BOOST_AUTO_TEST_CASE(a_range_or_page_finishes_only_at_its_end) {
    for (const read_kind kind : {read_kind::range, read_kind::page})
        check_decisions({
            {"behind", {.kind = kind, .item = stored, .has_sent_items = true}, step::read_store},
            {"the cache is behind",
             at_head({.kind = kind, .item = in_transit}),
             step::wait_for_any_event},
            {"complete", {.kind = kind, .item = end_of_range, .is_caught_up = true}, step::finish},
            {"complete in a drain", draining({.kind = kind, .item = end_of_range}), step::finish},
        });
}

BOOST_AUTO_TEST_CASE(a_long_poll_finishes_at_the_head_with_whole_commits) {
    check_decisions({
        {"empty", at_head({.kind = read_kind::long_poll}), step::wait_for_match},
        {"behind", long_poll_with_events(stored), step::read_store},
        {"more is cached", at_head(long_poll_with_events(cached)), step::send_cached},
        {"within a commit", at_head(long_poll_with_events(in_transit)), step::wait_for_any_event},
        {"complete", at_head(long_poll_with_events(none_yet)), step::finish},
        {"the head has moved on", at_head(long_poll_with_events(stored)), step::finish},
        {"closed", at_head(long_poll_with_events(end_of_stream)), step::end_stream},
        {"complete in a drain", draining(at_head(long_poll_with_events(none_yet))), step::finish},
    });
}

BOOST_AUTO_TEST_CASE(a_poll_that_may_not_wait_finishes_at_the_head_without_events) {
    const auto poll = [](streamld::next_item item) {
        return delivery_state{.kind = read_kind::long_poll, .item = item, .may_wait = false};
    };
    check_decisions({
        {"empty", at_head(poll(none_yet)), step::finish},
        {"behind", poll(stored), step::read_store},
        {"a gap is possible", at_head(poll(in_doubt)), step::read_store},
        {"within a commit", at_head(poll(in_transit)), step::wait_for_any_event},
    });
}

BOOST_AUTO_TEST_CASE(staleness_ends_only_after_the_events_of_the_repair) {
    check_decisions({
        {"before events", {.item = cached, .stale = became_stale}, step::signal_stale},
        {"before catching up", {.stale = became_stale, .is_caught_up = true}, step::signal_stale},
        {"repaired", {.item = cached, .stale = repair_committed}, step::locate_repair},
        {"cached repair", {.item = cached, .stale = repair_located}, step::send_cached},
        {"stored repair", {.item = stored, .stale = repair_located}, step::read_store},
        {"late repair", at_head({.stale = repair_located}), step::wait_for_any_event},
        {"delivered", {.item = end_of_stream, .stale = repair_delivered}, step::signal_repaired},
    });
}

BOOST_AUTO_TEST_CASE(a_drain_reads_the_store_only_for_a_gap_or_a_page) {
    check_decisions({
        {"a range", draining({.kind = read_kind::range, .item = stored}), step::shut_down},
        {"a page", draining({.kind = read_kind::page, .item = stored}), step::read_store},
        {"in the cache", draining({.item = cached}), step::send_cached},
        {"behind the cache", draining({.item = stored}), step::shut_down},
        {"idle", draining(at_head({})), step::shut_down},
        {"repaired", draining(at_head({.stale = repair_committed})), step::shut_down},
        {"closed", draining(at_head({.item = end_of_stream})), step::end_stream},
        {"deleted or restored", draining({.item = in_doubt}), step::read_store},
    });
}

BOOST_AUTO_TEST_SUITE_END()
