#include "cli/common/command.hpp"

#include <boost/test/unit_test.hpp>

#include <string>
#include <vector>

BOOST_AUTO_TEST_SUITE(cli_common_command)

namespace {

/// Returns the options and operands that a command receives, or "rejected".
std::string received(const std::vector<const char*>& arguments) {
    std::string text;
    streamld::app::command example{
        .name = "example", .options = {"key"}, .lists = {"tag"}, .flags = {"json"}};
    example.run = [&text](const streamld::app::invocation& call) {
        for (const auto& [name, values] : call.values) {
            text += name;
            for (const std::string& value : values)
                text += "(" + value + ")";
        }
        for (const std::string& operand : call.operands)
            text += " " + operand;
        return streamld::app::exit_done;
    };
    return streamld::app::execute(example, arguments) == streamld::app::exit_usage ? "rejected"
                                                                                   : text;
}

} // namespace

BOOST_AUTO_TEST_CASE(options_and_operands_can_be_mixed) {
    BOOST_TEST(received({"a", "--key=x=y", "-1"}) == "key(x=y) a -1");
    BOOST_TEST(received({"--json", "a"}) == "json a");
}

BOOST_AUTO_TEST_CASE(a_value_can_look_like_an_option) {
    BOOST_TEST(received({"--key", "--json"}) == "key(--json)");
    BOOST_TEST(received({"--key", "-h"}) == "key(-h)");
}

BOOST_AUTO_TEST_CASE(two_dashes_end_the_options) {
    BOOST_TEST(received({"--", "--json", "--"}) == " --json --");
}

BOOST_AUTO_TEST_CASE(only_a_list_can_be_repeated) {
    BOOST_TEST(received({"--tag", "a", "--tag=b"}) == "tag(a)(b)");
    BOOST_TEST(received({"--key", "a", "--key=b"}) == "rejected");
}

BOOST_AUTO_TEST_CASE(a_malformed_option_is_a_usage_error) {
    for (const char* const option : {"--key", "--key=", "--json=on", "--jso"})
        BOOST_TEST(received({option}) == "rejected", option);
}

BOOST_AUTO_TEST_SUITE_END()
