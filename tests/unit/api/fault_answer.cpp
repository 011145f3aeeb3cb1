#include "api/fault_answer.hpp"

#include "api/http/problem.hpp"
#include "support/gateway/arrived_request.hpp"

#include <boost/asio/error.hpp>
#include <boost/test/unit_test.hpp>

#include <stdexcept>
#include <string>

using streamld::api::answer_to;
using streamld::api::kind;
using streamld::api::problem;
using streamld::store::errc;
using streamld::store::error;
using streamld::tests::arrived_request;

namespace {

template <class Fault>
streamld::net::response answer(arrived_request& arrived, const Fault& fault) {
    return answer_to(arrived.request, std::make_exception_ptr(fault));
}

} // namespace

BOOST_AUTO_TEST_SUITE(api_fault_answer)

BOOST_AUTO_TEST_CASE(each_fault_has_its_status) {
    arrived_request arrived("GET /streams/a");

    BOOST_TEST(answer(arrived, problem(kind::unknown_stream, "x")).status == 404);
    BOOST_TEST(answer(arrived, error(errc::busy)).status == 503);
    BOOST_TEST(answer(arrived, std::runtime_error("x")).status == 500);
}

BOOST_AUTO_TEST_CASE(what_broke_inside_stays_inside) {
    arrived_request arrived("GET /streams/a");

    const auto told = answer(arrived, std::runtime_error("no such table: event"));

    BOOST_TEST(told.body.find("table") == std::string::npos);
}

BOOST_AUTO_TEST_CASE(an_event_stream_is_asked_to_come_back) {
    arrived_request arrived("GET /streams/a/events", "Accept: text/event-stream\r\n");
    arrived.admit();

    const auto busy = answer(arrived, error(errc::busy));
    const auto unknown = answer(arrived, problem(kind::unknown_stream, "x"));

    BOOST_TEST(busy.status == 200);
    BOOST_TEST(busy.body.starts_with("retry: "));
    BOOST_TEST(busy.must_close);
    BOOST_TEST(unknown.status == 404);
}

BOOST_AUTO_TEST_CASE(a_proxy_that_passes_on_is_told_that_nothing_was_begun) {
    arrived_request arrived("POST /streams/a/events", "StreamLD-Passes-On: 1\r\n");

    const auto early = answer(arrived, error(errc::closed));
    BOOST_TEST(early.status == 425);
    BOOST_TEST(early.body.find("\"status\":425") != std::string::npos);
    BOOST_TEST(early.headers.find("Retry-After") != std::string::npos);
    BOOST_TEST(answer(arrived, error(errc::unavailable)).status == 503);
}

BOOST_AUTO_TEST_CASE(a_cancelled_session_answers_nothing) {
    arrived_request arrived("GET /streams/a");
    const boost::system::system_error cancelled(boost::asio::error::operation_aborted);

    BOOST_CHECK_THROW(answer(arrived, cancelled), boost::system::system_error);
}

BOOST_AUTO_TEST_SUITE_END()
