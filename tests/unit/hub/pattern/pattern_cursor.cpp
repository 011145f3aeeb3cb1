// The rules that keep a pattern's reader from omitting an item.

#include "hub/pattern/pattern_cursor.hpp"

#include <boost/test/unit_test.hpp>

#include <functional>

namespace {

using streamld::feed_view;
using streamld::journal_place;
using streamld::journal_position;
using streamld::next_item;
using streamld::pattern_cursor;

/// A reader at entry 10, which was the head when it opened, and a feed with the items from 6 to 20.
struct reader_and_feed {
    journal_position end{"epoch", {20}};
    journal_place begins_after{5};
    journal_place newest{20};
    feed_view feed{end, begins_after, &newest, 0, {}};
    pattern_cursor cursor = open(10, false);

    [[nodiscard]] pattern_cursor open(std::int64_t entry, bool is_range) const {
        pattern_cursor opened({"epoch", {entry}}, {10}, is_range);
        opened.set_grant(feed, false);
        return opened;
    }

    void read_page(std::int64_t scanned, std::int64_t gaps_through, bool reaches_head) {
        cursor.leave_feed();
        cursor.begin_page({scanned}, gaps_through);
        cursor.skip_to({scanned});
        cursor.end_page(reaches_head);
    }

    /// The reader gets a grant at the feed's end, and then the feed receives the items up to 30.
    void restrict() {
        cursor.skip_to(end.place);
        cursor.set_grant(feed, true);
        end.place = newest = {30};
    }
};

struct cursor_rule {
    const char* name;
    next_item expected;
    std::function<void(reader_and_feed&)> arrange;
};

} // namespace

BOOST_AUTO_TEST_SUITE(hub_pattern_pattern_cursor)

BOOST_AUTO_TEST_CASE(the_next_item_follows_from_the_cursor_and_the_feed) {
    using enum next_item;
    // clang-format off
    const cursor_rule rules[] = {
        {"behind the newest item", cached, [](auto&) {}},
        {"at the newest item", none_yet, [](auto& s) { s.cursor.deliver({20}); }},
        {"inside the newest entry", cached, [](auto& s) { s.cursor.deliver({20, 3}); }},
        {"an empty feed", none_yet, [](auto& s) { s.feed.newest = nullptr; }},
        {"the feed begins at the cursor", cached, [](auto& s) { s.begins_after = {10}; }},
        {"the feed has evicted items", stored, [](auto& s) { s.begins_after = {11}; }},
        {"unread events are ahead", stored, [](auto& s) { s.feed.unread_through = 11; }},
        {"unread events are behind", cached, [](auto& s) { s.feed.unread_through = 10; }},
        {"the store was restored", stored, [](auto& s) { s.end.epoch = "other"; }},
        {"history", stored, [](auto& s) { s.cursor = s.open(7, false); }},
        {"a page before the store's head", stored, [](auto& s) { s.read_page(12, 0, false); }},
        {"a page at the store's head", cached, [](auto& s) { s.read_page(12, 0, true); }},
        {"a late gap is possible", stored, [](auto& s) { s.cursor = s.open(7, false); s.read_page(12, 13, true); s.feed.round_end = 12; }},
        {"no late gap is possible", cached, [](auto& s) { s.cursor = s.open(7, false); s.read_page(12, 12, true); }},
        {"a late gap is awaited", stored, [](auto& s) { s.cursor.await_gap("a"); s.read_page(12, 0, true); }},
        {"within a round", stored, [](auto& s) { s.feed.round_end = 11; }},
        {"at the end of a round", none_yet, [](auto& s) { s.feed.round_end = 10; }},
        {"within a range", stored, [](auto& s) { s.cursor = s.open(7, true); }},
        {"at the end of a range", end_of_range, [](auto& s) { s.cursor = s.open(10, true); }},
        {"a range before its check", stored, [](auto& s) { s.cursor = s.open(7, true); s.read_page(10, 0, true); }},
        {"a range after a seek", stored, [](auto& s) { s.cursor = s.open(7, true); s.cursor.seek(10, streamld::store::offset_max); }},
        {"only items of others", none_yet, [](auto& s) { s.restrict(); }},
        {"evicted items of others", none_yet, [](auto& s) { s.restrict(); s.begins_after = {25}; }},
        {"items from before the grant", cached, [](auto& s) { s.cursor.set_grant(s.feed, true); }},
        {"an item of the grant", cached, [](auto& s) { s.restrict(); s.cursor.expect_matches({25}); }},
        {"a grant outside the feed", stored, [](auto& s) { s.restrict(); s.cursor.leave_feed(); }},
        {"unread events of others", cached, [](auto& s) { s.restrict(); s.cursor.expect_matches({25}); s.feed.unread_through = 22; }},
        {"unread events of the grant", stored, [](auto& s) { s.restrict(); s.cursor.expect_matches({25}); s.feed.unread_through = 22; s.cursor.expect_unread(22); }},
    };
    // clang-format on
    for (const cursor_rule& rule : rules) {
        reader_and_feed state;
        rule.arrange(state);
        BOOST_TEST((state.cursor.find_next(state.feed) == rule.expected), rule.name);
    }
}

BOOST_FIXTURE_TEST_CASE(a_range_ends_at_its_head_after_the_check_for_gaps, reader_and_feed) {
    cursor = open(7, true);
    read_page(9, 0, false);
    BOOST_TEST(!cursor.needs_gap_check());

    read_page(15, 0, true);
    BOOST_TEST(cursor.place().entry == 10);
    BOOST_TEST(!cursor.skip_to({8}));
    BOOST_TEST(cursor.needs_gap_check());

    cursor.end_gap_check();
    BOOST_TEST((cursor.find_next(feed) == next_item::end_of_range));
}

BOOST_FIXTURE_TEST_CASE(a_subscriber_catches_up_after_its_late_gaps, reader_and_feed) {
    cursor.await_gap("a");
    cursor.deliver_gap("b");
    BOOST_TEST(!cursor.is_caught_up());
    cursor.deliver_gap("a");
    BOOST_TEST(cursor.is_caught_up());

    cursor.await_gap("a");
    cursor.set_grant(feed, true);
    BOOST_TEST(cursor.needs_gap_check());
    cursor.end_gap_check();
    BOOST_TEST(cursor.is_caught_up());
}

BOOST_AUTO_TEST_SUITE_END()
