#include "api/http/json_fault.hpp"

#include "store/event.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <string_view>

using streamld::api::describe_fault;

namespace {

std::string fault_of(std::string_view text) {
    const auto check = streamld::store::check_json(text, streamld::store::json_depth_max);
    BOOST_REQUIRE(!check);
    return describe_fault(text, check);
}

struct spoilt {
    std::string_view text;
    const char* cure;
};

} // namespace

BOOST_AUTO_TEST_SUITE(api_http_json_fault)

BOOST_AUTO_TEST_CASE(each_usual_way_to_spoil_json_is_named) {
    using namespace std::string_view_literals;
    const spoilt all[] = {
        {"{\"a\":1,}", "trailing comma"},
        {R"({"a":.5})", "instead of .5"},
        {"[-.5]", "instead of .5"},
        {".5", "instead of .5"},
        {R"({"a":0,5})", "decimal comma"},
        {R"({"a":-12,25,"b":1})", "decimal comma"},
        {"0,5", "decimal comma"},
        {R"({"a": })", "variable is empty"},
        {R"({"a":,"b":1})", "variable is empty"},
        {"[1,,2]", "variable is empty"},
        {"[,2]", "variable is empty"},
        {R"({"hour":08})", "leading zero"},
        {R"({"a":+41.0})", "plus sign"},
        {R"({"a":$load})", "single quotes"},
        {"[1 , ]", "trailing comma"},
        {"{\"a\":1},", "a comma after the value"},
        {"{\"a\":NaN}", "send null"},
        {"[-Infinity]", "send null"},
        {"{\"a\":None}", "json.dumps"},
        {"[True]", "json.dumps"},
        {"{\"a\":undefined}", "undefined"},
        {"{\"a\":1} // one", "comments"},
        {"/* one */ 1", "comments"},
        {"{'a':1}", "double quotes"},
        {"'{\"a\":1}'", "double quotes"},
        {"{a:1}", "double quotes"},
        {"hello", "double quotes"},
        {"{\xE2\x80\x9C"
         "a\xE2\x80\x9D:1}",
         "typographic"},
        {"{\xC2\xA0\"a\":1}", "no-break space"},
        {"\"C:\\data\"", "a backslash in a string"},
        {"\"a\nb\"", "\\n"},
        {"{\"a\":\"caf\xE9\"}", "Latin-1"},
        {"\x89PNG", "Content-Type"},
        {"\xFF\xFE{\0\"\0"sv, "UTF-16"},
        {"{\0\"\0a\0"sv, "UTF-16"},
        {"\0{\0\""sv, "UTF-16"},
        {"\x1F\x8B\x08\0"sv, "compressed"},
        {"%7B%22a%22%3A1%7D", "--data-urlencode"},
        {"<html></html>", "HTML"},
        {"{\"a\":1}{\"a\":2}", "--data-binary"},
        {"1\n2", "application/x-ndjson"},
        {"{}\r{}\r", "LF"},
        {"```json\n{}\n```", "Markdown"},
    };

    for (const auto& one : all)
        BOOST_TEST(fault_of(one.text).find(one.cure) != std::string::npos, fault_of(one.text));
}

BOOST_AUTO_TEST_CASE(what_has_no_usual_cause_is_told_by_its_place_alone) {
    BOOST_TEST(fault_of("{\"a\" 1}") == "expected a colon at byte 5");
    BOOST_TEST(fault_of("[1,2") == "unterminated object or array at byte 4");
    BOOST_TEST(fault_of("0x") == "unexpected text after the value at byte 1");
}

BOOST_AUTO_TEST_SUITE_END()
