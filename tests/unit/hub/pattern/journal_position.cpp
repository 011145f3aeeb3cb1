#include "hub/pattern/journal_position.hpp"

#include "hub/pattern/journal_slice.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <string_view>
#include <tuple>
#include <utility>
#include <vector>

BOOST_AUTO_TEST_SUITE(hub_pattern_journal_position)

using streamld::journal_place;
using streamld::journal_position;
using streamld::parse_position;
using streamld::store::offset_max;
using streamld::store::verdict;

const std::string epoch = "0123456789abcdef";

BOOST_AUTO_TEST_CASE(places_are_ordered_as_a_reader_passes_them) {
    const std::vector<journal_place> places = {
        {0},
        {1, 9},
        {1, 10},
        {1},
        {2, offset_max, ""}, // A table load starts.
        {2, 1, "a"},
        {2, 9, "a"},
        {2, offset_max, "a"},
        {2, 1, "b"},
        {2}, // The table load is complete.
        {3, 1},
    };
    for (std::size_t i = 0; i < places.size(); ++i) {
        for (std::size_t j = 0; j < places.size(); ++j) {
            BOOST_TEST_INFO_SCOPE("places " << i << " and " << j);
            BOOST_TEST(((places[i] <=> places[j]) == (i <=> j)));
            BOOST_TEST((places[i] == places[j]) == (i == j));
        }
    }
}

BOOST_AUTO_TEST_CASE(a_position_survives_a_round_trip_through_its_text) {
    const std::vector<std::pair<std::string, journal_position>> table = {
        {"-0", {epoch}},
        {"-14", {epoch, {14}}},
        {"-9007199254740991", {epoch, {offset_max}}},
        {"-14.3", {epoch, {14, 3}}},
        {"-14.3~20", {epoch, {14, 3}, 20}},
        {"-14~20_500", {.epoch = epoch, .place = {14}, .began = 20, .since = 500}},
        {"-20.3~20_500", {.epoch = epoch, .place = {20, 3}, .began = 20, .since = 500}},
        {"-14~~", {epoch, {14, offset_max, ""}}},
        {"-14.3~~YT8_", {epoch, {14, 3, "a??"}}},
        {"-0.3~~YQ", {epoch, {0, 3, "a"}}},
        {"-14.3~0~~YQ", {.epoch = epoch, .place = {14, 3, "a"}, .allows_lost_rows = true}},
    };
    const auto fields = [](const journal_position& at) {
        return std::tuple(at.epoch, at.place, at.began, at.since, at.allows_lost_rows);
    };
    for (const auto& [suffix, position] : table) {
        BOOST_TEST(position_text(position) == epoch + suffix);
        const auto parsed = parse_position(epoch + suffix);
        BOOST_TEST((parsed && fields(*parsed) == fields(position)), suffix);
    }
}

BOOST_AUTO_TEST_CASE(the_text_omits_start_options_that_no_longer_apply) {
    const std::vector<journal_position> table = {
        {.epoch = epoch, .place = {14}, .began = 13, .since = 500},
        {.epoch = epoch, .place = {14}, .began = 14, .since = 500},
        {.epoch = epoch, .place = {14}, .allows_lost_rows = true},
    };
    for (const journal_position& position : table)
        BOOST_TEST(position_text(position) == epoch + "-14");
}

BOOST_AUTO_TEST_CASE(zero_is_the_beginning_of_any_journal) {
    const auto position = parse_position("0").value();
    BOOST_TEST(position.epoch.empty());
    BOOST_TEST((position.place == journal_place{0}));
}

BOOST_AUTO_TEST_CASE(a_malformed_text_is_rejected) {
    for (const char* text : {"", "1", "00", "-1", "0123456789abcde-1", "0123456789ABCDEF-1"})
        BOOST_TEST(!parse_position(text), text);
    const std::vector<std::pair<std::string_view, std::vector<std::string>>> table = {
        {"a long epoch", {"0-1"}},
        {"a missing number", {"", "-", "-1.", "-1~", "-1~2_"}},
        {"a sign", {"--1", "-+1", "-1.-1", "-1~-2", "-1~2_-3"}},
        {"too large", {"-9007199254740992", "-1.9007199254740992", "-99999999999999999999"}},
        {"a misplaced part", {"-1_5", "-1~2.3", "-1.2.3", "-1 ", "-1x"}},
        {"an event without an entry or stream", {"-0.1", "-1.2~~"}},
        {"invalid base64url", {"-1~~!!", "-1~~Y"}},
        {"an invalid stream name", {"-1~~Li4", "-1~~AA"}},
    };
    for (const auto& [reason, suffixes] : table)
        for (const std::string& suffix : suffixes)
            BOOST_TEST(!parse_position(epoch + suffix), reason << ": " << suffix);
}

BOOST_AUTO_TEST_CASE(a_journal_serves_the_positions_of_its_epoch_up_to_its_head) {
    const std::vector<std::pair<journal_position, verdict>> table = {
        {{"own", {0}}, verdict::resolvable},
        {{"own", {9, 50}}, verdict::resolvable},
        {{"own", {9}}, verdict::resolvable},
        {{"own", {10, 1}}, verdict::ahead},
        {{"other", {9}}, verdict::foreign},
        {{"other", {10}}, verdict::foreign},
    };
    for (const auto& [position, expected] : table)
        BOOST_TEST((judge_position(position, "own", 9) == expected), position_text(position));
}

BOOST_AUTO_TEST_CASE(a_position_of_an_origin_is_valid_up_to_its_last_imported_entry) {
    const journal_position head{"own", {20}, 0, {{"first", 5}, {"second", 9}}};
    // Each row has a position, and its epoch and text after the conversion.
    const std::vector<std::tuple<journal_position, std::string, std::string>> table = {
        {{"first", {5}}, "own", "second-5"},
        {{"first", {6}}, "first", "first-6"},
        {{"first", {2}, 5}, "own", "second-2~5"},
        {{"first", {2}, 6}, "first", "first-2~6"},
        {{"second", {9, 3}}, "own", "second-9.3"},
        {{"second", {10}}, "second", "second-10"},
        {{"own", {9}}, "own", "second-9"},
        {{"own", {9}, 10}, "own", "own-9~10"},
        {{"own", {10}}, "own", "own-10"},
        {{"other", {1}}, "other", "other-1"},
    };
    for (auto [position, expected_epoch, expected_text] : table) {
        BOOST_TEST_INFO_SCOPE(position_text(position));
        adopt_position(position, head);
        BOOST_TEST(position.epoch == expected_epoch);
        BOOST_TEST(position_text(position) == expected_text);
    }
}

BOOST_AUTO_TEST_CASE(an_adopted_position_names_the_new_journal_after_the_imported_entries) {
    journal_position position{"first", {5}};
    adopt_position(position, {"own", {20}, 0, {{"first", 5}}});
    position.place = {6};
    BOOST_TEST(position_text(position) == "own-6");
}

BOOST_AUTO_TEST_CASE(a_saved_position_resolves_only_if_the_journal_has_it) {
    const std::string origin(16, 'a');
    streamld::store::journal_page journal;
    journal.epoch = epoch;
    journal.head = 20;
    journal.origins = streamld::store::origins_record(epoch, {{origin, 5}});
    const std::vector<std::pair<std::string, std::optional<journal_place>>> table = {
        {"0", journal_place{0}},
        {epoch + "-20", journal_place{20}},
        {epoch + "-14.3~20", journal_place{14, 3}},
        {epoch + "-21", std::nullopt},
        {origin + "-5", journal_place{5}},
        {origin + "-6", std::nullopt},
        {std::string(16, 'b') + "-1", std::nullopt},
        {"", std::nullopt},
        {epoch, std::nullopt},
    };
    for (const auto& [text, expected] : table)
        BOOST_TEST((streamld::resolve_position(journal, text) == expected), text);

    journal.epoch = std::string(16, 'c'); // A restore invalidates the origins too.
    BOOST_TEST(!streamld::resolve_position(journal, origin + "-5"));
}

BOOST_AUTO_TEST_SUITE_END()
