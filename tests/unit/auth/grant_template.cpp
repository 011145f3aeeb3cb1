#include "auth/grant_template.hpp"

#include <boost/json/parse.hpp>
#include <boost/test/unit_test.hpp>

#include <stdexcept>
#include <string>
#include <vector>

namespace {

using streamld::auth::pattern_template;
using streamld::auth::read_grant_templates;

/// The patterns, each followed by a space.
std::string expanded(const std::string& pattern, const std::string& claims) {
    std::string all;
    for (const auto& one : pattern_template(pattern).expand(boost::json::parse(claims).as_object()))
        all += one + ' ';
    return all;
}

bool applies(const std::string& conditions, const std::string& claims) {
    const auto grants = read_grant_templates(R"({"subscribe":["a"],)" + conditions + "}");
    return grants.at(0).apply(boost::json::parse(claims).as_object()).has_value();
}

} // namespace

BOOST_AUTO_TEST_SUITE(auth_grant_template)

BOOST_AUTO_TEST_CASE(a_value_is_encoded_by_its_neighbors) {
    const std::string claims = R"({"sub":"a.b/c-d*e%f"})";

    BOOST_TEST(expanded("user.{sub}.*", claims) == "user.a%2Eb/c-d%2Ae%25f.* ");
    BOOST_TEST(expanded("user/{sub}-*", claims) == "user/a.b%2Fc%2Dd%2Ae%25f-* ");
    BOOST_TEST(expanded("{sub}", claims) == "a.b/c-d%2Ae%25f ");
}

BOOST_AUTO_TEST_CASE(arrays_give_every_combination) {
    BOOST_TEST(expanded("{o}.{t}", R"({"o":["a",7],"t":["x","y"]})") == "a.x a.y 7.x 7.y ");
    BOOST_TEST(expanded("s.{scope}", R"({"scope":"read  write"})") == "s.read s.write ");
    BOOST_TEST(expanded("g.{groups}", R"({"groups":"a b"})") == "g.a b ");
}

BOOST_AUTO_TEST_CASE(names_with_dots_select_nested_or_namespaced_claims) {
    BOOST_TEST(expanded("{a.b.c}", R"({"a":{"b":{"c":"x"}}})") == "x ");
    BOOST_TEST(expanded("{https://a.example/b.c}", R"({"https://a.example/b":{"c":"x"}})") == "x ");
}

BOOST_AUTO_TEST_CASE(a_claim_without_a_value_gives_no_pattern) {
    for (const auto* claims : {"{}", R"({"o":""})", R"({"o":null})", R"({"o":["","a\n"]})"})
        BOOST_TEST(expanded("org.{o}.*", claims).empty(), claims);
}

BOOST_AUTO_TEST_CASE(a_claim_of_the_wrong_type_or_size_is_an_error) {
    std::string many = R"({"o":[0)";
    for (int i = 1; i < 40; ++i)
        many += ',' + std::to_string(i);
    many += "]}";

    for (const auto* claims : {R"({"o":true})", R"({"o":1.5})", R"({"o":[[1]]})"})
        BOOST_CHECK_THROW(expanded("{o}", claims), std::invalid_argument);
    BOOST_CHECK_THROW(expanded("{o}.{o}", many), std::invalid_argument);
}

BOOST_AUTO_TEST_CASE(a_placeholder_must_be_well_formed_and_delimited) {
    for (const auto* text :
         {"{a}*",
          "*{a}",
          "{a}{b}",
          "u{a}",
          "{a}2",
          "%{a}",
          "{a",
          "a}",
          "{}",
          "{{a}}",
          "u.${a}",
          "*.{a}.*"})
        BOOST_CHECK_THROW(pattern_template{text}, std::invalid_argument);
}

BOOST_AUTO_TEST_CASE(patterns_conflict_if_they_encode_one_place_differently) {
    const pattern_template tree("user/{sub}.*");

    BOOST_TEST(tree.conflicts_with(pattern_template("user/{sub}")));
    BOOST_TEST(!tree.conflicts_with(pattern_template("user/{sub}.inbox")));
    BOOST_TEST(!tree.conflicts_with(pattern_template("team/{sub}")));
    BOOST_TEST(!pattern_template("user.{sub}").conflicts_with(pattern_template("user.{sub}.*")));
}

BOOST_AUTO_TEST_CASE(every_required_claim_must_have_one_of_its_values) {
    const std::string conditions = R"("require":{"roles":["a","b"],"scope":"read","ok":true})";

    BOOST_TEST(applies(conditions, R"({"roles":["x","b"],"scope":"write read","ok":true})"));
    BOOST_TEST(!applies(conditions, R"({"roles":["x"],"scope":"read","ok":true})"));
    BOOST_TEST(!applies(conditions, R"({"roles":"x a","scope":"read","ok":true})"));
    BOOST_TEST(applies(conditions, R"({"roles":{"a":1},"scope":"read","ok":true})"));
    BOOST_TEST(!applies(conditions, R"({"roles":{"a":false,"b":null},"scope":"read","ok":true})"));
    BOOST_TEST(!applies(conditions, R"({"roles":"a","scope":"reader","ok":true})"));
    BOOST_TEST(!applies(conditions, R"({"roles":"a","scope":"read","ok":"true"})"));
    BOOST_TEST(!applies(conditions, R"({"roles":"a","scope":"read"})"));
}

BOOST_AUTO_TEST_CASE(a_grant_with_an_issuer_applies_only_to_that_issuer) {
    BOOST_TEST(applies(R"("issuer":"https://a.example")", R"({"iss":"https://a.example/"})"));
    BOOST_TEST(!applies(R"("issuer":"https://a.example")", R"({"iss":"https://a.example.b"})"));
    BOOST_TEST(!applies(R"("issuer":"https://a.example")", "{}"));
}

BOOST_AUTO_TEST_CASE(a_definition_that_could_hide_a_condition_is_invalid) {
    for (const auto* text :
         {R"({"requires":{"a":"b"}})",
          R"({"require":"admin"})",
          R"({"require":{"a":[]}})",
          R"({"require":{"a":null}})",
          R"({"require":{"a":"b"},"require":{}})",
          R"({"issuer":""})",
          R"({"issuer":["a"]})",
          "{subscribe:[a]}",
          "[1]"})
        BOOST_CHECK_THROW(static_cast<void>(read_grant_templates(text)), std::invalid_argument);
}

BOOST_AUTO_TEST_SUITE_END()
