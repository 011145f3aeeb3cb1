#include "api/http/request_id.hpp"

#include <boost/test/unit_test.hpp>

#include <string>

using streamld::api::request_id_of;
using streamld::api::trace_id_of;

namespace {

streamld::net::request with_header(std::string_view name, std::string_view value) {
    streamld::net::request head;
    head.headers.push_back({name, value});
    return head;
}

} // namespace

BOOST_AUTO_TEST_SUITE(api_http_request_id)

BOOST_AUTO_TEST_CASE(a_short_clean_id_is_taken_over_and_any_other_replaced) {
    for (const std::string id : {"7", "01J-a_b.c:d", "Root=1-67891233-abcdef012345678912345678"})
        BOOST_TEST(request_id_of(with_header("X-Request-Id", id)) == id);

    const std::string is_long(129, 'a');
    for (const std::string id : {"", "a b", "a\"b", "a\x1b[31m", "\xc3\xa9", is_long.c_str()}) {
        const std::string made = request_id_of(with_header("X-Request-Id", id));
        BOOST_TEST(made.size() == 16U);
        BOOST_TEST(made != request_id_of(with_header("X-Request-Id", id)));
    }
}

BOOST_AUTO_TEST_CASE(the_trace_is_told_only_by_a_whole_traceparent) {
    const std::string trace = "4bf92f3577b34da6a3ce929d0e0e4736";
    const std::string rest = "-00f067aa0ba902b7-01";
    const auto read = [](const std::string& text) {
        const auto head = with_header("traceparent", text);
        return std::string{trace_id_of(head)};
    };

    BOOST_TEST(read("00-" + trace + rest) == trace);
    BOOST_TEST(read("01-" + trace + rest + "-later") == trace);
    for (const std::string& bad :
         {std::string{},
          trace,
          "00-" + trace,
          "00-" + std::string(32, '0') + rest,
          "00-" + std::string(32, 'X') + rest,
          "00_" + trace + rest})
        BOOST_TEST(read(bad).empty());
}

BOOST_AUTO_TEST_SUITE_END()
