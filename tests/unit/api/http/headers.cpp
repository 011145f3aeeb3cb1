#include "api/http/headers.hpp"

#include "api/http/problem.hpp"

#include <boost/test/unit_test.hpp>

#include <utility>
#include <vector>

using streamld::api::problem;
using streamld::api::single_header;
using streamld::net::header_field;

namespace {

streamld::net::request head_with(std::vector<header_field> sent) {
    streamld::net::request head;
    head.headers = std::move(sent);
    return head;
}

const header_field first{"If-None-Match", "*"};

} // namespace

BOOST_AUTO_TEST_SUITE(api_http_headers)

BOOST_AUTO_TEST_CASE(a_header_that_stands_twice_is_refused) {
    const auto head = head_with({first, first});

    BOOST_CHECK_THROW(static_cast<void>(single_header(head, "If-None-Match")), problem);
    BOOST_TEST(!single_header(head, "If-Match").has_value());
}

BOOST_AUTO_TEST_SUITE_END()
