#include "hub/pattern/feed_block.hpp"

#include <boost/json/parse.hpp>
#include <boost/test/unit_test.hpp>

#include <string>
#include <string_view>
#include <vector>

BOOST_AUTO_TEST_SUITE(hub_pattern_feed_block)

namespace store = streamld::store;
using store::journal_kind;
using store::offset_t;
using streamld::item_kind;
using streamld::journal_position;

/// A journal entry, and the state of its stream when the events are read. Each event has the key
/// "k", and its time in seconds equals its sequence number.
struct feed_entry {
    // One character for each event: its payload, or '-' if it was trimmed, or 'c' if compacted.
    std::string_view events;
    offset_t after = 0;
    journal_kind kind = journal_kind::events;
    offset_t horizon = 0; // Set if a trim has also removed later events.
    std::string stream = "s";
};

streamld::journal_slice::piece make_feed_piece(const feed_entry& entry, std::int64_t position) {
    store::event_page page;
    store::stream_bounds& bounds = page.bounds;
    bounds = {.exists = true, .epoch = "aaaaaaaaaaaaaaaa", .head = 99, .kept_after = 0};
    offset_t sequence = entry.after;
    for (const char& event : entry.events) {
        ++sequence;
        if (event == '-') bounds.kept_after = sequence;
        if (event == '-' || event == 'c')
            bounds.horizon = sequence;
        else
            page.events.push_back({sequence, sequence, {&event, 1}, "k", "application/json"});
    }
    if (entry.horizon > 0) bounds.kept_after = bounds.horizon = entry.horizon;
    store::journal_entry stored{
        position, entry.kind, entry.stream, bounds.epoch, entry.after, sequence};
    return streamld::journal_slice::piece::of(std::move(stored), std::move(page));
}

/// Also checks that the message is of the item's kind.
std::string describe_item(const streamld::feed_item& item, const boost::json::value& message) {
    if (item.kind == item_kind::event)
        return message.at("event").at("payload").is_null() ? "removal" : "event";
    const bool is_end = item.kind == item_kind::ended;
    BOOST_TEST(message.at("stream").as_string() == item.stream);
    BOOST_TEST(message.at("@type").as_string() == (is_end ? "StreamEnded" : "GapSignal"));
    if (is_end) return "ended";
    const bool is_deletion = item.kind == item_kind::deleted;
    BOOST_TEST(message.at("reason").as_string() == (is_deletion ? "epoch" : "trimmed"));
    BOOST_TEST(message.as_object().contains("deleted") == is_deletion);
    if (is_deletion) return "deleted";
    std::string causes;
    if (item.omitted.has(store::omission::trimmed)) causes += "+trimmed";
    if (item.omitted.has(store::omission::compacted)) causes += "+compacted";
    if (item.omitted.has(store::omission::rows_lost)) causes += "+rows-lost";
    return causes.erase(0, 1);
}

/// Lists each item with the position that an SSE client receives, without the epoch.
std::string describe_block(const streamld::feed_block& block) {
    std::string text;
    for (std::size_t i = 0; i < block.items().size(); ++i) {
        const auto bytes = block.bytes(i, i + 1);
        const auto message = boost::json::parse(bytes.substr(bytes.find('{')));
        const std::string position = message.at("position").as_string().c_str();
        BOOST_TEST(message.at("match").as_string() == "*");
        BOOST_TEST(bytes.find("id: " + position + "\n") != std::string_view::npos);
        BOOST_TEST((streamld::parse_position(position).value().place == block.items()[i].place));
        text += ", " + describe_item(block.items()[i], message);
        text += " " + position.substr(position.find('-') + 1);
    }
    return text.erase(0, 2);
}

struct feed_decision {
    std::string_view situation;
    std::vector<feed_entry> entries; // Their positions count from 1, except in a table load.
    std::string_view items;
};

struct feed_reader {
    streamld::feed_key feed{{"*"}, {streamld::framing::sse_bare}};
    journal_position from{"0123456789abcdef"};

    void check_items(const std::vector<feed_decision>& table) const {
        const bool is_table_load = from.place.table_stream.has_value();
        for (const feed_decision& row : table) {
            BOOST_TEST_INFO_SCOPE(row.situation);
            streamld::row_numbers rows(std::size_t{1} << 20);
            streamld::event_filter filter;
            streamld::feed_block block;
            std::int64_t position = from.place.entry;
            for (const feed_entry& entry : row.entries) {
                auto piece = make_feed_piece(entry, is_table_load ? position : ++position);
                piece.is_table_load = is_table_load;
                streamld::filter_batch batch({rows, entry.stream, is_table_load}, piece.events);
                block.add(feed, from, piece, filter, batch);
            }
            BOOST_TEST(describe_block(block) == row.items);
        }
    }
};

BOOST_FIXTURE_TEST_CASE(only_the_last_item_of_an_entry_completes_it, feed_reader) {
    check_items({
        {"several events", {{"111"}}, "event 1.1, event 1.2, event 1"},
        {"several entries", {{"1"}, {"11", 1}}, "event 1, event 2.2, event 2"},
        {"closed", {{"1"}, {"", 1, journal_kind::end}}, "event 1, ended 2"},
        {"created again", {{"", 3, journal_kind::deletion}, {"1", 3}}, "deleted 1, event 2"},
    });
}

BOOST_FIXTURE_TEST_CASE(a_gap_takes_the_position_of_the_last_missed_event, feed_reader) {
    check_items({
        {"partly trimmed", {{"--11"}}, "trimmed 1.2, event 1.3, event 1"},
        {"completely trimmed", {{"--"}}, "trimmed 1"},
        {"trimmed past the entry", {{.events = "--", .horizon = 5}}, "trimmed 1"},
        {"nothing is missed", {{.events = "1", .after = 2, .horizon = 2}}, "event 1"},
        {"compacted", {{"cc1"}}, "compacted 1.2, event 1"},
        {"trimmed and compacted", {{"-c1"}}, "trimmed+compacted 1.2, event 1"},
    });
}

BOOST_FIXTURE_TEST_CASE(since_skips_older_events_that_were_stored_before_the_read, feed_reader) {
    from.began = 1;
    from.since = 3000;
    check_items({
        {"the time is inclusive", {{"1111"}}, "event 1.3~1_3000, event 1"},
        {"an old event commits later", {{"1"}, {"1", 1}}, "event 2"},
        {"only older events are trimmed", {{"-11"}}, "event 1"},
        {"newer events may be trimmed", {{"--1"}}, "trimmed 1.2~1_3000, event 1"},
        {"no event remains", {{"--"}}, "trimmed 1"},
    });
}

// In base64url, "cw" is the stream "s", and "dA" is the stream "t".
BOOST_FIXTURE_TEST_CASE(a_table_load_has_a_gap_only_for_newly_lost_rows, feed_reader) {
    from.place = {7, store::offset_max, ""};
    from.began = 7;
    check_items({
        {"two streams", {{"1", 4}, {.events = "1", .stream = "t"}}, "event 7.5~~cw, event 7.1~~dA"},
        {"compacted", {{"cc1"}}, "event 7.3~~cw"},
        {"the gap precedes the kept rows", {{"-c1"}}, "rows-lost 7.1~~cw, event 7.3~~cw"},
    });
    from.allows_lost_rows = true;
    check_items({{"the reader knows of the loss", {{"--1"}}, "event 7.3~0~~cw"}});
}

BOOST_FIXTURE_TEST_CASE(a_filter_omits_events_but_no_signals, feed_reader) {
    feed.view = {.conditions = {{"", "1"}}};
    check_items({
        {"one match", {{"010"}}, "event 1.2"},
        {"no match", {{"00"}}, ""},
        {"signals", {{"-0"}, {"", 2, journal_kind::end}}, "trimmed 1.1, ended 2"},
    });
}

BOOST_FIXTURE_TEST_CASE(a_removal_is_sent_if_the_reader_may_have_the_row, feed_reader) {
    feed.view = {.conditions = {{"", "1"}}, .sends_removals = true};
    const feed_entry deletion{"", 1, journal_kind::deletion};
    check_items({
        {"stops matching", {{"100"}}, "event 1.1, removal 1.2"},
        {"already removed", {{"0"}, {"0", 1}}, "removal 1"},
        {"another stream", {{"0"}, {.events = "0", .stream = "t"}}, "removal 1, removal 2"},
        {"after a trim", {{"0"}, {"-0", 1}}, "removal 1, trimmed 2.2, removal 2"},
        {"after compaction", {{"0"}, {"c0", 1}}, "removal 1, compacted 2.2, removal 2"},
        {"after a deletion", {{"0"}, deletion, {"0", 1}}, "removal 1, deleted 2, removal 3"},
    });
    from.place = {7, store::offset_max, ""};
    check_items({{"a table load", {{"0"}}, ""}});
}

BOOST_AUTO_TEST_SUITE_END()
