#include "api/exchange/conditions.hpp"

#include "api/http/problem.hpp"

#include <boost/test/unit_test.hpp>

#include <utility>
#include <vector>

using streamld::api::head_condition;
using streamld::api::is_known_to_client;
using streamld::api::problem;
using streamld::api::read_head_condition;
using streamld::api::refuse_conditions;
using streamld::api::stream_tag;
using streamld::net::header_field;
using streamld::store::offset_t;
using streamld::store::stream_bounds;

namespace {

streamld::net::request request_with(std::vector<header_field> sent) {
    streamld::net::request head;
    head.headers = std::move(sent);
    return head;
}

/// All heads that this If-Match lets pass.
std::vector<offset_t> heads_in(std::vector<header_field> sent) {
    const head_condition asked = read_head_condition(request_with(std::move(sent)));
    std::vector<offset_t> heads = asked.or_else;
    heads.push_back(asked.head.value());
    return heads;
}

std::vector<offset_t> heads_in(std::string_view if_match) {
    return heads_in({{"If-Match", if_match}});
}

const header_field only_new{"If-None-Match", "*"};
const std::vector<offset_t> nothing{streamld::store::offset_max}; // No stream has that head.

} // namespace

BOOST_AUTO_TEST_SUITE(api_exchange_conditions)

BOOST_AUTO_TEST_CASE(a_tag_names_the_head_and_what_changes_without_it) {
    stream_bounds bounds;
    bounds.epoch = "56025f6640fd8636";
    bounds.head = 41;
    BOOST_TEST(stream_tag(bounds) == "\"41\"");
    bounds.horizon = 30;
    BOOST_TEST(stream_tag(bounds) == "\"41-30\"");
    bounds.epoch = "0000005f6640fd86";
    BOOST_TEST(stream_tag(bounds) == "\"41-30-0000005f6640fd86\"");
    bounds.horizon = 0;
    BOOST_TEST(stream_tag(bounds) == "\"41-0-0000005f6640fd86\"");
    bounds.is_closed = true;
    BOOST_TEST(stream_tag(bounds) == "\"41-0-0000005f6640fd86-closed\"");
}

BOOST_AUTO_TEST_CASE(a_condition_names_the_head) {
    BOOST_TEST(!read_head_condition(request_with({})).head.has_value());
    BOOST_TEST(read_head_condition(request_with({only_new})).head.value() == 0);
    const std::vector<offset_t> one{41};
    for (const auto* tag :
         {"\"41\"", "\"41-30\"", "\"41-0-0000005f6640fd86\"", "\"41-closed\"", "\"41-gzip\""})
        BOOST_TEST(heads_in(tag) == one, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(it_may_name_several) {
    const std::vector<offset_t> wanted{4, 5, 6};
    for (const auto* list :
         {"\"4\",\"5\",\"6\"", " \"4\" ,\t\"5\", , \"6\",", "\"4\", W/\"7\", \"5\", \"x\", \"6\""})
        BOOST_TEST(heads_in(list) == wanted, boost::test_tools::per_element());
    BOOST_TEST(
        heads_in({{"If-Match", "\"4\", \"5\""}, {"if-match", "\"6\""}}) == wanted,
        boost::test_tools::per_element()
    );
    BOOST_TEST(read_head_condition(request_with({{"If-Match", "*"}})).is_existing_enough);
}

BOOST_AUTO_TEST_CASE(a_tag_that_is_weak_or_of_somebody_else_matches_no_head) {
    for (const auto* tag : {"W/\"41\"", "\"041\"", "\"\"", "\"x\"", "\"-41\"", "\"41x\""})
        BOOST_TEST(heads_in(tag) == nothing, boost::test_tools::per_element());
}

BOOST_AUTO_TEST_CASE(what_is_malformed_is_refused) {
    for (const auto* bad :
         {"", "41", "\"", "\"41", "w/\"41\"", "\"41\" \"42\"", "*, \"41\"", "\"41\", *"})
        BOOST_CHECK_THROW(
            std::ignore = read_head_condition(request_with({{"If-Match", bad}})), problem
        );
    BOOST_CHECK_THROW(
        std::ignore = read_head_condition(request_with({{"If-None-Match", "\"41\""}})), problem
    );
    BOOST_CHECK_THROW(
        std::ignore = read_head_condition(request_with({{"If-Match", "\"0\""}, only_new})), problem
    );
}

BOOST_AUTO_TEST_CASE(a_client_knows_what_any_of_its_tags_names) {
    const auto knows = [](std::string_view if_none_match) {
        return is_known_to_client(request_with({{"If-None-Match", if_none_match}}), "\"41-30\"");
    };
    for (const auto* tags :
         {"\"41-30\"",
          "W/\"41-30\"",
          "*",
          "\"7\", \"41-30\"",
          "\"41-30-gzip\"",
          "W/\"41-30--gzip\""})
        BOOST_TEST(knows(tags), tags);
    for (const auto* tags :
         {"\"41\"", "\"41-3\"", "\"41-30-0000005f6640fd86\"", "\"41-301\"", "41-30", ""})
        BOOST_TEST(!knows(tags), tags);
    BOOST_TEST(!is_known_to_client(request_with({}), "\"41\""));
}

BOOST_AUTO_TEST_CASE(what_cannot_keep_a_condition_takes_none) {
    BOOST_CHECK_NO_THROW(refuse_conditions(request_with({})));
    BOOST_CHECK_THROW(refuse_conditions(request_with({only_new})), problem);
}

BOOST_AUTO_TEST_SUITE_END()
