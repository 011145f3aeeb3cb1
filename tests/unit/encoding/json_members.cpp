#include "encoding/json_members.hpp"

#include <boost/test/unit_test.hpp>

using streamld::read_members;
using streamld::string_value;

BOOST_AUTO_TEST_SUITE(encoding_json_members)

BOOST_AUTO_TEST_CASE(values_keep_their_spelling) {
    const auto members =
        read_members(R"( { "a" : 1.0e+5 , "b":{"c":[1, "}]\""]}, "d":null,"e": "x\"y" } )");

    BOOST_REQUIRE(members);
    BOOST_REQUIRE_EQUAL(members->size(), 4U);
    BOOST_TEST((*members)[0].raw == "1.0e+5");
    BOOST_TEST((*members)[1].raw == R"({"c":[1, "}]\""]})");
    BOOST_TEST((*members)[2].raw == "null");
    BOOST_TEST((*members)[3].raw == R"("x\"y")");
}

BOOST_AUTO_TEST_CASE(an_empty_object_has_none) {
    const auto members = read_members("{ }");

    BOOST_REQUIRE(members);
    BOOST_TEST(members->empty());
}

BOOST_AUTO_TEST_CASE(a_number_ends_with_the_object) {
    const auto members = read_members(R"({"after":12})");

    BOOST_REQUIRE(members);
    BOOST_TEST(members->front().raw == "12");
}

BOOST_AUTO_TEST_CASE(a_name_that_stands_twice_is_refused_however_it_is_spelled) {
    BOOST_TEST(!read_members(R"({"a":1,"a":2})"));
    BOOST_TEST(!read_members(R"({"a":1,"\u0061":2})"));
}

BOOST_AUTO_TEST_CASE(strings_are_decoded_once) {
    BOOST_TEST(string_value(R"("caf\u00e9")").value() == "caf\xc3\xa9");
    BOOST_TEST(string_value(R"("a\\u0041")").value() == "a\\u0041");
    BOOST_TEST(!string_value("12"));
    BOOST_TEST(!string_value(R"("\ud800")"));
}

BOOST_AUTO_TEST_CASE(elements_keep_their_text) {
    const auto elements = streamld::read_elements(R"([ 1.0 ,{"a":[1,"]"]},"x\"]", [] ])");

    BOOST_REQUIRE_EQUAL(elements.size(), 4U);
    BOOST_TEST(elements[0] == "1.0");
    BOOST_TEST(elements[1] == R"({"a":[1,"]"]})");
    BOOST_TEST(elements[2] == R"("x\"]")");
    BOOST_TEST(elements[3] == "[]");
    BOOST_TEST(streamld::read_elements("[ ]").empty());
}

BOOST_AUTO_TEST_CASE(a_pointer_set_finds_each_value_anew_in_each_text) {
    const std::vector<std::string_view> pointers{"/a/b", "/a", "/a/c/1", "/x~1y", "/a/b", "/", ""};
    streamld::pointer_set set;
    std::vector<std::size_t> indexes;
    for (const std::string_view pointer : pointers)
        indexes.push_back(set.add(pointer));

    const std::pair<std::string_view, std::string_view> texts[] = {
        {R"({"a": {"b":1, "c":[2,"3"]}, "x\/y":4, "":5})", R"(1|{"b":1, "c":[2,"3"]}|"3"|4|1|5|)"},
        {R"({"a":{"b":1},"\ud800":0,"a":{"c":{"1":2}}})", R"(|{"c":{"1":2}}|2||||)"},
        {R"({"a":"b"})", R"(|"b"|||||)"},
        {"7", "||||||"},
        {"", "||||||"},
    };
    for (const auto& [text, expected] : texts) {
        set.find(text);
        std::string found;
        for (std::size_t i = 0; i < pointers.size(); ++i) {
            BOOST_TEST(set.value(indexes[i]) == streamld::value_at_pointer(text, pointers[i]));
            found.append(i > 0 ? "|" : "").append(set.value(indexes[i]));
        }
        BOOST_TEST(found == std::string(expected).append(text));
    }
}

BOOST_AUTO_TEST_SUITE_END()
