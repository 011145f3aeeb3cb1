#include "api/publish/event_splitter.hpp"

#include "api/http/problem.hpp"
#include "store/common/json_text.hpp"
#include "store/event.hpp"

#include <boost/test/unit_test.hpp>

#include <random>
#include <string>
#include <vector>

BOOST_AUTO_TEST_SUITE(api_publish_event_splitter)

namespace {

using streamld::api::split_format;

/// Returns "line:key:payload;" for each event, followed by the error if there is one.
std::string split(split_format format, std::string_view input, std::size_t piece_bytes = 1) {
    streamld::api::event_splitter splitter(format, 100);
    splitter.divide_long_lines();
    std::string result;
    try {
        for (std::size_t at = 0; at < input.size() + piece_bytes; at += piece_bytes) {
            if (at < input.size())
                splitter.add(input.substr(at, piece_bytes));
            else
                splitter.finish();
            while (const auto event = splitter.next()) {
                const auto check =
                    streamld::store::check_json(event->payload, streamld::store::json_depth_max);
                BOOST_REQUIRE(format == split_format::json || check);
                result += std::to_string(event->line) + ':' + event->key + ':' + event->payload +
                          (event->is_partial ? '+' : ';');
            }
        }
    } catch (const streamld::api::problem& error) {
        // Input that is not text can be refused before the lines that precede the evidence.
        if (error.detail().find("not lines of text") != std::string::npos) return "not text";
        result += error.detail();
    }
    return result;
}

} // namespace

BOOST_AUTO_TEST_CASE(messages_accept_every_line_ending) {
    BOOST_TEST(
        split(split_format::sse, "event: a\r\ndata:x\rdata\n\r\nevent: b\n\nid: 1\ndata: 2\r\r") ==
        R"(2:a:"x\u000a";8::2;)"
    );
}

BOOST_AUTO_TEST_CASE(invalid_input_is_reported_after_the_events_before_it) {
    BOOST_TEST(split(split_format::text, "a\n\xff").starts_with("1::\"a\";line 2: the text"));
    BOOST_TEST(
        split(split_format::sse, "data:1\n\ndata:2").starts_with("1::1;line 3: the input ends")
    );
    BOOST_TEST(split(split_format::sse, "event:\t\n").starts_with("line 1: an event name"));
    BOOST_TEST(split(split_format::sse, "{\"error\":1}").ends_with("with: {\"error\":1}"));
    BOOST_TEST(split(split_format::text, {"a\0\n\0", 4}) == "not text");
}

BOOST_AUTO_TEST_CASE(a_message_of_many_short_lines_is_bounded) {
    std::string input;
    for (int line = 0; line < 10'000; ++line)
        input += "data\n";
    BOOST_TEST(split(split_format::sse, input, 1000).starts_with("line 1: the payload exceeds"));
}

BOOST_AUTO_TEST_CASE(a_long_line_is_divided_between_characters_unless_it_is_json) {
    const std::string full(98, 'x');
    const std::string almost(97, 'x');
    BOOST_TEST(split(split_format::text, full + "\r\n") == "1::\"" + full + "\";");
    BOOST_TEST(
        split(split_format::text, almost + "é\nb") == "1::\"" + almost + R"("+1::"é";2::"b";)"
    );
    BOOST_TEST(
        split(split_format::mixed, full + "42\n42") == "1::\"" + full + R"("+1::"42";2::42;)"
    );
    const std::string rest = std::string(20'000, 'x') + "\"]\n";
    BOOST_TEST(split(split_format::mixed, "[\"" + rest).starts_with("line 1: the payload exceeds"));
    BOOST_TEST(split(split_format::mixed, "[ 5%] " + rest).ends_with(R"(x\"]";)"));
}

BOOST_AUTO_TEST_CASE(the_result_does_not_depend_on_the_pieces) {
    const std::vector<std::string> words{
        "\n",
        "\n\n",
        "\r",
        "\r\n",
        "\ndata: ",
        "\ndata",
        "\nevent:",
        ":",
        " ",
        "1",
        "{}",
        "\"",
        "\\",
        "é",
        "\xEF\xBB\xBF"};
    std::mt19937 random(1);
    for (int round = 0; round < 500; ++round) {
        std::string input;
        for (auto count = random() % 40; count > 0; --count)
            input += words[random() % words.size()];
        if (round % 5 == 0)
            input.insert(random() % (input.size() + 1), 1, static_cast<char>(random()));
        if (round % 25 == 1) input.insert(input.size() / 2, 8280 + random() % 16, 'x');
        for (const auto format :
             {split_format::json, split_format::text, split_format::mixed, split_format::sse}) {
            const std::string whole = split(format, input, input.size() + 1);
            if (whole == "not text") continue;
            BOOST_TEST(split(format, input) == whole);
            BOOST_TEST(split(format, input, 2 + random() % 9) == whole);
        }
    }
}

BOOST_AUTO_TEST_SUITE_END()
